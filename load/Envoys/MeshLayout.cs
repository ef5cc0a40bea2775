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
        (Proxies, _upstreams, _callers) = (proxies, new int[services][], new int[services]);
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

    /// <summary>Number of proxies, which is that of instances.</summary>
    public int Proxies { get; }

    /// <summary>The most instances that one proxy knows.</summary>
    public int KnownByOne => _upstreams[0].Length * MostInstances;

    private int MostInstances => (Proxies + _upstreams.Length - 1) / _upstreams.Length;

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

    internal string TokenOf(int proxy) =>
        $$"""{"SecretID": "{{SecretOf(proxy)}}", "ServiceIdentities": [{"ServiceName": "service-{{ServiceOf(proxy)}}"}]}""";

    internal string RegistrationOf(int proxy)
    {
        var upstreams = _upstreams[ServiceOf(proxy)]
            .Select(static (called, at) => $$"""{"DestinationName": "service-{{called}}", "LocalBindPort": {{9000 + at}} }""");
        return $$"""
            {"Node": "node-{{proxy}}", "Address": "10.0.{{proxy / 250}}.{{1 + (proxy % 250)}}", "Check": {{CheckOf(proxy, true)}},
             "Service": {"Kind": "connect-proxy", "ID": "proxy-{{proxy}}", "Service": "service-{{ServiceOf(proxy)}}-sidecar-proxy",
              "Port": {{FirstPort + proxy}}, "Proxy": {"DestinationServiceName": "service-{{ServiceOf(proxy)}}", "LocalServicePort": 8080,
               "Upstreams": [{{string.Join(", ", upstreams)}}] } } }
            """;
    }

    private static string CheckOf(int instance, bool isHealthy) => $$"""
        {"CheckID": "alive", "Name": "alive", "ServiceID": "proxy-{{instance}}", "Status": "{{(isHealthy ? "passing" : "critical")}}"}
        """;
}
