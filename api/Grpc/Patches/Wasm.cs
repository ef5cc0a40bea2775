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
        Arguments? local = code.Part("Local"), remote = code.Part("Remote");
        if (local is null == remote is null)
            throw machine.Error("Code", "needs either Local or Remote");
        if (remote is null)
            return Message(("local", Message(("filename", local!.NeedText("Filename")))));

        Arguments location = remote.NeedPart("HttpURI");
        _source = ExtensionParts.ServiceName(location.NeedPart("Service"));
        string uri = location.NeedText("URI"), hash = remote.NeedText("SHA256");
        if (!Uri.TryCreate(uri, UriKind.Absolute, out Uri? parsed) || parsed.Scheme is not ("http" or "https"))
            throw location.Error("URI", "must be a URL with http or https");
        if (hash.Length != 64 || !Array.TrueForAll(hash.ToCharArray(), char.IsAsciiHexDigit))
            throw remote.Error("SHA256", "must be 64 hexadecimal digits");
        return Message(("remote", Message(
            ("httpUri", Message(("uri", uri), ("timeout", Messages.Seconds(location.Duration("Timeout")) ?? "1s"))),
            ("sha256", hash.ToLowerInvariant()),
            ("retryPolicy", ExtensionParts.RetryPolicy(remote)))));
    }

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
        foreach ((string name, JsonNode? value) in restriction.Map("AllowedCapabilities"))
        {
            allowed[name] = Arguments.AsObject(value ?? new JsonObject()) is { Count: 0 } empty
                ? empty
                : throw restriction.Error("AllowedCapabilities", "must have an empty object for each name");
        }

        return Message(("allowedCapabilities", allowed));
    }
}
