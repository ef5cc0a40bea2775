using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Runs a plugin of WebAssembly for each request, or each connection, of one direction.</summary>
internal sealed class Wasm : Extension
{
    public const string Name = "builtin/wasm";

    private readonly bool _isHttp;
    private readonly bool _isInbound;
    private readonly JsonObject _plugin;
    private string? _source;

    public Wasm(Arguments arguments, bool isRequired)
    {
        _isHttp = arguments.Choice("Protocol", usual: null, "tcp", "http") == "http";
        _isInbound = arguments.IsInbound("ListenerType", usual: null);
        Arguments plugin = arguments.NeedPart("PluginConfig"), machine = plugin.NeedPart("VmConfig");
        machine.Refuse("Runtime", machine.Text("Runtime") == "wavm" ? "must not be wavm, which Envoy no longer has" : null);
        JsonObject machineConfig = Message(
            ("vmId", machine.Text("VmID")),
            ("runtime", "envoy.wasm.runtime." + machine.Choice("Runtime", "v8", "v8", "wamr", "wavm", "wasmtime")),
            ("code", Code(machine)),
            ("configuration", Configuration(machine)),
            ("environmentVariables", Variables(machine.Part("EnvironmentVariables"))));
        _plugin = Message(
            ("name", plugin.Text("Name")),
            ("rootId", plugin.Text("RootID")),
            ("vmConfig", machineConfig),
            ("configuration", Configuration(plugin)),
            ("failOpen", !isRequired),
            ("capabilityRestrictionConfig", Capabilities(plugin.Part("CapabilityRestrictionConfiguration"))));
    }

    public override string? Upstream => _source;

    public override void Apply(EnvoyResources resources, Roles roles, string service)
    {
        JsonObject plugin = _plugin.Copy();
        if (_source is not null)
            plugin["vmConfig"]!["code"]!["remote"]!["httpUri"]!["cluster"] = roles.ClustersOf(_source)[0];
        string level = _isHttp ? "http" : "network";
        JsonObject filter = Named(
            $"envoy.filters.{level}.wasm", $"envoy.extensions.filters.{level}.wasm.v3.Wasm", Message(("config", plugin)));
        foreach (JsonObject chain in roles.Listeners(resources, _isInbound).SelectMany(OpenChains))
        {
            JsonObject? manager = ManagerOf(chain);
            if (_isHttp && manager is not null)
                FilterPlace.BeforeLast.InsertHttp(manager, filter);
            else if (!_isHttp && manager is null)
                FilterPlace.BeforeLast.InsertNetwork(chain, filter);
        }
    }

    private JsonObject Code(Arguments machine)
    {
        Arguments code = machine.NeedPart("Code");
        string file = code.Part("Local")?.Text("Filename") ?? "";
        if (file.Length > 0 == NamesSource(code.Peek("Remote")?.Peek("HttpURI")))
            throw machine.Error("Code", "needs either Local or Remote");
        if (file.Length > 0)
        {
            if (code.Map("Remote").Count > 0)
                code.Remark("Remote", "has no effect");
            return Message(("local", Message(("filename", file))));
        }

        Arguments remote = code.NeedPart("Remote"), location = remote.NeedPart("HttpURI");
        _source = ExtensionParts.CalledName(location.Part("Service"));
        if (_source.Length == 0)
            throw location.Error("Service.Name", "is required");
        // Envoy takes only a host and a path from the URI, so it needs no scheme.
        string uri = location.NeedText("URI"), hash = remote.NeedText("SHA256");
        long timeout = location.SignedDuration("Timeout");
        if (hash.Length != 64 || !Array.TrueForAll(hash.ToCharArray(), char.IsAsciiHexDigit))
            throw remote.Error("SHA256", "must be 64 hexadecimal digits");
        return Message(("remote", Message(
            ("httpUri", Message(("uri", uri), ("timeout", timeout > 0 ? Messages.Seconds(timeout) : "1s"))),
            ("sha256", hash.ToLowerInvariant()),
            ("retryPolicy", ExtensionParts.RetryPolicy(remote)))));
    }

    private static bool NamesSource(Arguments? location) =>
        location is not null && (location.Text("URI").Length > 0 || location.Peek("Service")?.Text("Name").Length > 0);

    private static JsonObject? Configuration(Arguments parent) =>
        parent.Text("Configuration") is { Length: > 0 } text ? Any("google.protobuf.StringValue", Message(("value", text))) : null;

    private static JsonObject? Variables(Arguments? variables)
    {
        if (variables is null)
            return null;
        List<string> inherited = variables.Texts("HostEnvKeys");
        var values = new JsonObject();
        foreach ((string key, JsonNode? value) in variables.Map("KeyValues"))
        {
            // Envoy would refuse the listener.
            if (inherited.Contains(key))
                throw variables.Error("KeyValues", "has a key that is also in HostEnvKeys");
            values[key] = variables.TextOf(value, "KeyValues");
        }

        return Message(("hostEnvKeys", Messages.Strings(inherited)), ("keyValues", values.Count > 0 ? values : null));
    }

    private static JsonObject? Capabilities(Arguments? restriction)
    {
        if (restriction is null)
            return null;
        var allowed = new JsonObject();
        // Only the names count: Envoy has no settings for a capability.
        foreach ((string name, _) in restriction.Map("AllowedCapabilities"))
            allowed[name] = new JsonObject();
        return Message(("allowedCapabilities", allowed));
    }
}
