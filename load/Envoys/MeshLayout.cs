using System.Net;

namespace Praetor.Load.Envoys;

/// <summary>The call graph. Proxy i is a sidecar of the service i modulo their number, on a node of its own. Immutable.</summary>
public sealed class MeshLayout
{
    /// <summary>The port of an instance is this plus its number.</summary>
    public const int FirstPort = 10_000;

    private readonly int[][] _upstreams;
    private readonly int[] _callers;

    /// <summary>Draws the upstreams of each service, the same in every run.</summary>
    public MeshLayout(int proxies, int services, int upstreams)
    {
        (Proxies, Instances, _upstreams, _callers) = (proxies, proxies, new int[services][], new int[services]);
        var random = new Random(1);
        for (var service = 0; service < services; service++)
        {
            var drawn = new HashSet<int> { service };
            while (drawn.Count <= upstreams)
                drawn.Add(random.Next(services));
            drawn.Remove(service);
            _upstreams[service] = [.. drawn];
        }

        foreach (var called in Enumerable.Range(0, proxies).SelectMany(proxy => _upstreams[ServiceOf(proxy)]))
            _callers[called]++;
    }

    /// <summary>One service, which all proxies call. They must be at client agents.</summary>
    public MeshLayout(int proxies, int instances) => (Proxies, Instances, _upstreams, _callers) = (proxies, instances, [[0]], [proxies]);

    /// <summary>Number of proxies that call.</summary>
    public int Proxies { get; }

    /// <summary>Number of instances that are called.</summary>
    public int Instances { get; }

    /// <summary>The most instances that one proxy knows.</summary>
    public int KnownByOne => _upstreams[0].Length * MostInstances;

    private int MostInstances => (Instances + _upstreams.Length - 1) / _upstreams.Length;

    /// <summary>The number of a proxy's service.</summary>
    public int ServiceOf(int proxy) => proxy % _upstreams.Length;

    /// <summary>Number of the proxies that a change of an instance concerns.</summary>
    public int CallersOf(int instance) => _callers[ServiceOf(instance)];

    /// <summary>The place of an instance among those that a proxy knows; negative if it does not call that service.</summary>
    public int PlaceOf(int instance, int proxy) => Array.IndexOf(_upstreams[ServiceOf(proxy)], ServiceOf(instance)) is >= 0 and var at
        ? (at * MostInstances) + (instance / _upstreams.Length)
        : -1;

    internal static string SecretOf(int proxy) => $"5ca1e000-0000-4000-8000-{proxy:D12}";

    internal static string HealthChange(int instance, bool isHealthy) =>
        $$"""{"Node": "node-{{instance}}", "SkipNodeUpdate": true, "Check": {{CheckOf(instance, isHealthy)}} }""";

    internal static string TokenOf(int proxy, string service) =>
        $$"""{"SecretID": "{{SecretOf(proxy)}}", "ServiceIdentities": [{"ServiceName": "{{service}}"}]}""";

    internal string NameOf(int instance) => $"service-{ServiceOf(instance)}";

    /// <summary>The service of a proxy at a client agent. Nobody calls it, because its agent would undo a change in the catalog.</summary>
    internal string CallerOf(int proxy) => $"caller-{(_upstreams.Length == 1 ? proxy : ServiceOf(proxy))}";

    internal string RegistrationOf(int instance) => $$"""
        {"Node": "node-{{instance}}", "Address": "127.1.{{instance / 250}}.{{1 + (instance % 250)}}", "Check": {{CheckOf(instance, true)}},
         "Service": {"Service": "{{NameOf(instance)}}-sidecar-proxy", {{SidecarOf(instance, NameOf(instance), "", 9000)}} } }
        """;

    /// <summary>The ports of upstreams differ between the proxies of an agent only if each has one upstream.</summary>
    internal string RegistrationOf(int proxy, IPAddress agent) => $$"""
        {"Name": "{{CallerOf(proxy)}}-sidecar-proxy", "Address": "{{agent}}",
         {{SidecarOf(proxy, CallerOf(proxy), $"{agent}", 9000 + (proxy % 1000))}} }
        """;

    private string SidecarOf(int proxy, string service, string address, int firstPort)
    {
        var upstreams = _upstreams[ServiceOf(proxy)].Select((called, at) =>
            $$"""{"DestinationName": "service-{{called}}", "LocalBindAddress": "{{address}}", "LocalBindPort": {{firstPort + at}} }""");
        return $$"""
            "Kind": "connect-proxy", "ID": "proxy-{{proxy}}", "Port": {{FirstPort + proxy}},
            "Proxy": {"DestinationServiceName": "{{service}}", "LocalServicePort": 8080, "Upstreams": [{{string.Join(", ", upstreams)}}] }
            """;
    }

    private static string CheckOf(int instance, bool isHealthy) => $$"""
        {"CheckID": "alive", "Name": "alive", "ServiceID": "proxy-{{instance}}", "Status": "{{(isHealthy ? "passing" : "critical")}}"}
        """;
}
