using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>A request from <see cref="RoutedMesh.Client"/>.</summary>
/// <param name="Host">Its host.</param>
/// <param name="Forged">What it claims in X-Forwarded-For and X-Real-IP. Optional.</param>
/// <param name="ServerName">That of its TLS; empty for a plain connection.</param>
internal sealed record Visit(string Host, string? Forged, string ServerName);

/// <summary>One proxy, four services with random instances and rules, and some requests, all from a seed.</summary>
internal sealed class RoutedMesh
{
    public const string Client = "127.0.9.9";
    public const int MaxInstances = 3;

    public static readonly string[] Services = ["shop", "cart", "rest", "spare"];

    private const int Port = 9000;

    private static readonly string[] s_kinds =
    [
        ServiceKinds.IngressGateway, ServiceKinds.ApiGateway, ServiceKinds.TerminatingGateway, ServiceKinds.IngressGateway,
        ServiceKinds.MeshGateway, ServiceKinds.ConnectProxy,
    ];

    private readonly List<string> _written = [];
    private readonly Random _random;
    private readonly string _kind, _trusted;

    /// <param name="seed">Successive ones have all kinds of proxies in turn.</param>
    /// <param name="ports">Of the instances: <see cref="MaxInstances"/> for each service.</param>
    public RoutedMesh(int seed, int[] ports)
    {
        (_random, _kind) = (new Random(unchecked(seed * seed * 7919)), s_kinds[seed % s_kinds.Length]);
        bool isEdge = _kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway;
        _trusted = isEdge ? Any("", "'trusted_proxies':[]", "'trusted_proxies':[]", "'trusted_proxies':['192.0.2.0/24']") : "";
        _written.Add($"seed {seed}: {_kind} {_trusted}");
        Scene = (_kind != ServiceKinds.ConnectProxy ? Scene.Gateway(_kind, $"{{{_trusted}}}")
            : Scene.Sidecar().Proxy(static proxy => proxy with { Upstreams = [new() { DestinationName = "shop", LocalBindPort = Port }] }))
            .Speaks("http").AllowsByDefault();
        foreach ((int at, string service) in Services.Index())
            AddInstances(service, ports.AsSpan(at * MaxInstances, _random.Next(1, MaxInstances + 1)));
        AddChain();
        if (_kind == ServiceKinds.IngressGateway)
            AddIngress();
        else if (_kind == ServiceKinds.ApiGateway)
            AddRoutes();
        else if (_kind == ServiceKinds.TerminatingGateway)
            Entry(_kind, _kind, "'Services':[{'Name':'shop'},{'Name':'cart'},{'Name':'rest'}]");
        Visits = [.. Enumerable.Range(0, isEdge ? 16 : 3).Select(NewVisit)];
    }

    public Scene Scene { get; }

    public Visit[] Visits { get; }

    /// <summary>So many calls meet each instance that takes turns. The shares of a split are drawn at random.</summary>
    public int Calls { get; private set; } = MaxInstances;

    public override string ToString() => string.Join('\n', _written);

    private string Any(params string[] choices) => choices[_random.Next(choices.Length)];

    private bool OneIn(int count) => _random.Next(count) == 0;

    private void Entry(string kind, string name, string members)
    {
        _written.Add($"{kind}/{name} {members}");
        Scene.Entry(kind, name, members);
    }

    private void AddInstances(string service, ReadOnlySpan<int> ports)
    {
        string[] addresses = Any("127.0.0.1", "localhost", "127.0.0.1 localhost").Split(' ');
        foreach (int port in ports)
        {
            var instance = new ServiceRecord { Id = $"{service}-{port}", Name = service, Address = Any(addresses), Port = port };
            string status = Any(CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical, CheckStatus.Critical);
            _written.Add($"{service} at {instance.Address}:{port} is {status}");
            Scene.Mesh.Register(_kind == ServiceKinds.TerminatingGateway ? instance : instance with
            {
                Kind = ServiceKinds.ConnectProxy,
                Name = $"{service}-sidecar-proxy",
                Proxy = new ServiceProxy { DestinationServiceName = service },
            }, status);
        }
    }

    private void AddChain()
    {
        // Without the list, Envoy hashes the address in X-Forwarded-For (dataplane 12.13).
        string hash = _trusted.Length > 0 ? "'LoadBalancer':{'Policy':'maglev','HashPolicies':[{'SourceIP':true}]}" : "'Subsets':{}";
        Entry("service-resolver", "shop", Any(
            "'Failover':{'*':{'Service':'spare'}}", "'DefaultSubset':'good','Subsets':{'good':{'OnlyPassing':true}}", hash));
        if (_kind is not (ServiceKinds.TerminatingGateway or ServiceKinds.MeshGateway) && OneIn(5))
        {
            Entry("service-splitter", "cart", "'Splits':[{'Weight':50},{'Weight':50,'Service':'spare'}]");
            Calls = 48;
        }

        // With trusted proxies, Envoy's routes see the headers of all clients (dataplane 12.2).
        string test = _trusted.Contains('/', StringComparison.Ordinal) ? "'Name':'x-none','Present':true"
            : Any("'Name':'X-Forwarded-For','Prefix':'10.'", "'Name':'x-real-ip','Present':true,'Invert':true", "'Name':'x','Exact':'1'");
        Entry("service-router", "shop", $"'Routes':[{{'Match':{{'HTTP':{{'Header':[{{{test}}}]}}}},'Destination':{{'Service':'spare'}}}},"
            + "{'Destination':{'RequestHeaders':{'Set':{'x-real-ip':'%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'}}}}]");
    }

    private void AddIngress()
    {
        // Envoy cannot match a name with a star at any port, if other hosts of the listener differ by their ports (dataplane 12.13).
        string[] hosts =
            ["shop.test", "Cart.test", "*", "", .. Any("*.shop.test *.test a.shop.test", "shop.test:8443 cart.test:9000").Split(' ')];
        _random.Shuffle(hosts);
        IEnumerable<string> services = Services[..3].Select((service, at) =>
            hosts[at].Length == 0 ? $"{{'Name':'{service}'}}" : $"{{'Name':'{service}','Hosts':['{hosts[at]}']}}");
        Entry(_kind, _kind, $"'Listeners':[{{'Port':{Port},'Protocol':'http','Services':[{string.Join(',', services)}]}}]");
    }

    private void AddRoutes()
    {
        Entry(_kind, _kind, $"'Listeners':[{{'Name':'l','Port':{Port},'Protocol':'http','Hostname':'{Any("", "", "*.test")}'}}]");
        string[] hosts = ["'shop.test'", "'Cart.test:8443'", "'a.shop.test'", ""];
        _random.Shuffle(hosts);
        foreach ((int at, string service) in Services[..3].Index())
            Entry("http-route", service, $"'Hostnames':[{hosts[at]}],'Rules':[{{'Services':[{{'Name':'{service}'}}]}}]");
        Scene.Entry("bound-api-gateway", _kind, "'Listeners':[{'Name':'l','Routes':[{'Name':'cart'},{'Name':'rest'},{'Name':'shop'}]}]");
    }

    private Visit NewVisit(int number)
    {
        string host = Any("shop.test", "shop.test", "cart.test", "a.shop.test", "b.shop.test", "test", "shop.ingress.consul", "a.example")
            + Any("", "", ".") + Any("", $":{Port}", ":8443", ":31234");
        bool hasTls = _kind is ServiceKinds.TerminatingGateway or ServiceKinds.MeshGateway;
        return new Visit(OneIn(4) ? host.ToUpperInvariant() : host, OneIn(2) ? Any("10.1.2.3", "10.1.2.3, 10.4.5.6", "nobody") : null,
            hasTls ? $"{Services[number]}.default.dc1.internal.td.consul" : "");
    }
}
