using Praetor.Api.Client;
using Praetor.Api.Config.Schema;
using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Api.Watches;

/// <summary>What a watch looks at (cli 11): its type and what that needs. Immutable.</summary>
public sealed class WatchParameters
{
    private static readonly string[] s_nameKeys = ["key", "prefix", "service", "name"];

    private readonly string _target;

    private WatchParameters(string type, ApiQuery query)
    {
        Type = type;
        _target = query.ToString();
    }

    /// <summary>key, keyprefix, services, nodes, service, checks, event, connect_roots or connect_leaf.</summary>
    public string Type { get; }

    /// <summary>The request, without index.</summary>
    public ApiQuery NewQuery() => new(_target);

    /// <summary>Token; empty for that of whoever asks.</summary>
    public string Token { get; private init; } = "";

    /// <summary>The type and the name of what is watched, for people.</summary>
    public string Subject { get; private init; } = "";

    /// <summary>Without one of these rights, the result is always empty. None for another datacenter, whose policies may differ.</summary>
    public IReadOnlyList<AclRight> Needs { get; private init; } = [];

    /// <summary>Reads parameters by name; what a caller uses for itself is already taken out of the object.</summary>
    /// <returns>Null with the parameters, or what is wrong with them.</returns>
    public static string? TryRead(ConfigValue given, out WatchParameters read)
    {
        read = null!;
        var values = new ParameterReader(given);
        var type = values.Text("type");
        var datacenter = values.Text("datacenter");
        var token = values.Text("token");
        if (values.Error is { } wrong)
            return wrong;
        if (type.Length == 0)
            return "Watch type must be specified";
        var error = QueryOf(type, values, out var query);
        if (values.Error is { } badValue)
            return badValue;
        if (error is not null)
            return error;
        if (values.Unused is { Count: > 0 } unused)
            return $"Invalid parameters: [{string.Join(' ', unused)}]";
        string name = s_nameKeys.Select(values.Text).FirstOrDefault(static each => each.Length > 0) ?? "";
        read = new WatchParameters(type, query.WithOptional("dc", datacenter))
        {
            Token = token,
            Subject = name.Length > 0 ? $"watch of {type} {GoQuote.Quote(name)}" : $"watch of {type}",
            Needs = datacenter.Length > 0 ? [] : NeedsOf(type, name),
        };
        return null;
    }

    private static AclRight[] NeedsOf(string type, string name) => type switch
    {
        "keyprefix" => [ToRead(AclResource.Key)],
        "services" => [ToRead(AclResource.Service)],
        "service" or "checks" when name.Length > 0 => [ToRead(AclResource.Service, name), ToRead(AclResource.Node)],
        "nodes" or "checks" => [ToRead(AclResource.Node)],
        "event" => [ToRead(AclResource.Event, name)],
        _ => [],
    };

    private static AclRight ToRead(AclResource resource, string name = "") =>
        new(resource, AclLevel.Read, name, name.Length > 0 ? AclScope.One : AclScope.Any);

    private static string? QueryOf(string type, ParameterReader values, out ApiQuery query)
    {
        query = null!;
        switch (type)
        {
            case "key":
                var key = values.Text("key");
                query = new ApiQuery("/v1/kv/" + ApiQuery.EscapePath(key)).WithFlag("stale", values.Flag("stale"));
                return key.Length == 0 ? "Must specify a single key to watch" : null;
            case "keyprefix":
                var prefix = values.Text("prefix");
                query = new ApiQuery("/v1/kv/" + ApiQuery.EscapePath(prefix)).WithFlag("recurse").WithFlag("stale", values.Flag("stale"));
                return prefix.Length == 0 ? "Must specify a single prefix to watch" : null;
            case "services":
                query = Listing("/v1/catalog/services", values);
                return null;
            case "nodes":
                query = Listing("/v1/catalog/nodes", values);
                return null;
            case "service":
                return ServiceQuery(values, out query);
            case "checks":
                var (service, state) = (values.Text("service"), values.Text("state"));
                query = Listing(service.Length > 0 ? "/v1/health/checks/" + Uri.EscapeDataString(service) : "/v1/health/state/" + (state.Length > 0 ? Uri.EscapeDataString(state) : "any"), values);
                return service.Length > 0 && state.Length > 0 ? "Cannot specify service and state" : null;
            case "event":
                query = new ApiQuery("/v1/event/list").WithOptional("name", values.Text("name"));
                return null;
            case "connect_roots":
                query = new ApiQuery("/v1/agent/connect/ca/roots");
                return null;
            case "connect_leaf":
                var leaf = values.Text("service");
                query = new ApiQuery("/v1/agent/connect/ca/leaf/" + Uri.EscapeDataString(leaf));
                return leaf.Length == 0 ? "Must specify a single service to watch" : null;
            default:
                return $"Unsupported watch type: {type}";
        }
    }

    private static string? ServiceQuery(ParameterReader values, out ApiQuery query)
    {
        var service = values.Text("service");
        var tags = values.Texts("tag");
        var passing = values.Flag("passingonly");
        query = Listing("/v1/health/service/" + Uri.EscapeDataString(service), values).WithFlag("passing", passing);
        foreach (var tag in tags)
            query.With("tag", tag);
        return service.Length == 0 ? "Must specify a single service to watch" : null;
    }

    private static ApiQuery Listing(string path, ParameterReader values) =>
        new ApiQuery(path).WithFlag("stale", values.Flag("stale")).WithOptional("filter", values.Text("filter"));

    /// <summary>Reads members of an object and knows which nobody has asked for.</summary>
    private sealed class ParameterReader(ConfigValue given)
    {
        private readonly HashSet<string> _used = new(StringComparer.Ordinal);

        public string? Error { get; private set; }

        public List<string> Unused => [.. given.Members.Select(static member => member.Key).Where(key => !_used.Contains(key)).Order(StringComparer.Ordinal)];

        public string Text(string name)
        {
            if (Find(name) is not { } value)
                return "";
            if (value.Kind != ConfigKind.String)
                Error ??= $"Expecting {name} to be a string";
            return value.AsString;
        }

        public bool Flag(string name)
        {
            if (Find(name) is not { } value)
                return false;
            if (value.Kind == ConfigKind.String && GoStrconv.TryParseBool(value.AsString, out var parsed, out _))
                return parsed;
            if (value.Kind != ConfigKind.Bool)
                Error ??= $"Expecting {name} to be a boolean";
            return value.AsBool;
        }

        public IReadOnlyList<string> Texts(string name) => Find(name) switch
        {
            null => [],
            { Kind: ConfigKind.List } list => [.. list.Items.Select(static item => item.AsString)],
            var one => [one.AsString],
        };

        private ConfigValue? Find(string name)
        {
            _used.Add(name);
            return given.Find(name) is { Kind: not ConfigKind.Null } value ? value : null;
        }
    }
}
