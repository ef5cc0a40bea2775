using System.Net;
using Praetor.Tests.Host.Proxies;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Explained;

/// <summary>
/// A caller, two services, random rules between them, one fault and one request, all from a seed. It has no model of what should happen.
/// </summary>
internal sealed class RandomMesh
{
    public const string Works = "works";

    private const string External = "'Meta':{'proxy':'external'},";

    private readonly List<(HostedAgent Agent, string Service)> _running = [];
    private readonly List<string> _written = [];
    private readonly Random _random;
    private readonly AgentCluster _cluster;
    private readonly FaultyApps _apps;
    private readonly int _port = NextPort();
    private readonly string _protocol, _kind, _method, _path, _role;

    /// <param name="seed">Successive ones have all faults in turn, and then as many meshes without one.</param>
    /// <param name="cluster">A server, a client, and a client that will fail.</param>
    /// <param name="apps">The services.</param>
    public RandomMesh(int seed, AgentCluster cluster, FaultyApps apps)
    {
        (_random, _cluster, _apps) = (new Random(unchecked(seed * seed * 7919)), cluster, apps);
        (Source, Destination, Other) = ($"m{seed}-web", $"m{seed}-api", $"m{seed}-other");
        Fault[] faults = Enum.GetValues<Fault>();
        Fault = faults.ElementAtOrDefault(seed % (2 * faults.Length));
        _protocol = Fault switch
        {
            Fault.GrpcStatus => "grpc",
            Fault.GatewayLacksRule => "http",
            >= Fault.RewriteIsDenied and <= Fault.ServerError => Any("http", "http", "http2", "grpc"),
            _ => Any("tcp", "http", "http", "http", "http2", "grpc"),
        };
        _kind = Fault == Fault.GatewayLacksRule ? "api-gateway" : Any("", "", "api-gateway", "api-gateway", "ingress-gateway");
        _method = _protocol == "grpc" ? "POST" : Any("GET", "GET", "PUT");
        _path = Fault == Fault.GatewayLacksRule ? Any("/shop", "/api/../shop") : Fault != Fault.None ? "/api/x"
            : Any("/api/x", "/api/x", "/api/x?v=2", "/shop", "/shop/../api/x", "/api/../shop", "/%61pi/x", "//api/x", "/api/a%2Fb");
        _role = Any("admin", "admin", "guest", "guest", "");
    }

    public string Source { get; }

    public string Destination { get; }

    public string Other { get; }

    public Fault Fault { get; }

    /// <summary>What tells <c>connect explain</c> about the request.</summary>
    public string[] Arguments =>
        [$"-path={_path}", $"-method={_method}", .. _role.Length > 0 ? [$"-header=x-role: {_role}"] : (string[])[], Source, Destination];

    private HostedAgent Server => _cluster.Agents[0];

    private HostedAgent Near => _cluster.Agents[Fault == Fault.CallerAgentFails ? 2 : 1];

    private bool IsHttp2 => _protocol is "http2" or "grpc";

    public override string ToString() => $"{Fault}: {string.Join(' ', Arguments)}\n{string.Join('\n', _written)}";

    /// <summary>Completes when each of its proxies has a certificate and has reported.</summary>
    public async Task StartAsync()
    {
        string limit = Fault == Fault.StreamTimesOut ? ",'LocalRequestTimeoutMs':200"
            : Fault == Fault.RateLimit ? ",'RateLimits':{'InstanceLevel':{'RequestsPerSecond':1}}" : "";
        await EntryAsync("service-defaults", Destination, $"'Protocol':'{_protocol}'{limit}");
        await EntryAsync("service-defaults", Other, $"'Protocol':'{_protocol}'");
        bool usesOther = await ChainAsync();
        await ServiceAsync(Destination, Fault);
        if (usesOther)
            await ServiceAsync(Other, Fault.None);
        await CallerAsync();
        foreach ((HostedAgent agent, string service) in _running)
            await agent.UntilReportedAsync(service, "ReportedAt");
    }

    /// <summary>Makes the request as the caller's program does. Returns <see cref="Works"/>, or what it got.</summary>
    public async Task<string> CallAsync(HttpClient client)
    {
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var request = new HttpRequestMessage(new(_method), new Uri($"http://{Near.Address}:{_port}{_path}", asWritten))
        {
            Version = IsHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = _protocol != "grpc" ? null
                : new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } },
            Headers = { Host = "shop.example", ConnectionClose = _protocol == "tcp" },
        };
        if (_role.Length > 0)
            request.Headers.Add("x-role", _role);
        try
        {
            using HttpResponseMessage response = await client.SendAsync(request);
            string? grpc = response.Headers.Concat(response.TrailingHeaders)
                .FirstOrDefault(each => each.Key == "grpc-status").Value?.First();
            return !response.IsSuccessStatusCode ? $"{(int)response.StatusCode}" : grpc is not (null or "0") ? $"grpc {grpc}"
                : await response.Content.ReadAsStringAsync() == FaultyApps.Body ? Works : "cut";
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return "broken";
        }
    }

    private string Any(params string[] choices) => choices[_random.Next(choices.Length)];

    private bool OneIn(int count) => _random.Next(count) == 0;

    /// <summary>Rules that may stop the request would often hide a fault.</summary>
    private bool HasRule() => _protocol != "tcp" && (Fault == Fault.None ? !OneIn(3) : OneIn(8));

    private string HeaderChange() => Any("{}", "{'Set':{'x-role':'admin'}}", "{'Add':{'x-role':'guest'}}", "{'Remove':['x-role']}");

    private string Condition() => Any("'PathPrefix':'/api'", "'PathPrefix':'/v2/'", "'PathExact':'/api/x'", "'PathRegex':'/(api|v2)/.'",
        "'Methods':['GET','POST']", "'Header':[{'Name':'x-role','Exact':'admin'}]", "'Header':[{'Name':'X-Role','Present':true}]",
        "'Header':[{'Name':'x-role','Prefix':'gu','Invert':true}]");

    private Task EntryAsync(string kind, string name, string fields)
    {
        _written.Add($"{kind}/{name} {fields}");
        return Server.EntryAsync(kind, name, fields);
    }

    private Task RegisterAsync(HostedAgent agent, string name, string fields)
    {
        _written.Add($"{agent.Name}/{name} {fields}");
        return agent.RegisterAsync(name, fields);
    }

    /// <summary>Returns true if it may lead to <see cref="Other"/>.</summary>
    private async Task<bool> ChainAsync()
    {
        bool failsOver = Fault is Fault.NoHealthyInstance or Fault.CalledAgentFails && OneIn(2), splits = _protocol != "tcp" && OneIn(5);
        if (failsOver)
            await EntryAsync("service-resolver", Destination, $"'Failover':{{'*':{{'Service':'{Other}'}} }}");
        if (splits)
        {
            await EntryAsync("service-splitter", Destination,
                $"'Splits':[{{'Weight':50,'RequestHeaders':{HeaderChange()} }},{{'Weight':50,'Service':'{Other}'}}]");
        }

        if (Fault != Fault.RewriteIsDenied && !HasRule())
            return failsOver || splits;
        bool rewrites = Fault == Fault.RewriteIsDenied || OneIn(2), leaves = Fault == Fault.None && OneIn(3);
        string match = rewrites ? "'PathPrefix':'/api/'" : Any(Condition(), "'QueryParam':[{'Name':'v','Exact':'2'}]");
        await EntryAsync("service-router", Destination, $"'Routes':[{{'Match':{{'HTTP':{{ {match} }} }},'Destination':{{'Service':"
            + $"'{(leaves ? Other : Destination)}','PrefixRewrite':'{(rewrites ? "/v2/" : "")}','RequestHeaders':{HeaderChange()} }} }}]");
        return failsOver || splits || leaves;
    }

    private async Task ServiceAsync(string name, Fault fault)
    {
        static string Permission(string action, string condition) => $"{{'Action':'{action}','HTTP':{{ {condition} }} }}";
        string access = fault == Fault.RewriteIsDenied ? $"'Permissions':[{Permission("allow", "'PathPrefix':'/api'")}]"
            : !HasRule() ? "'Action':'allow'"
            : $"'Permissions':[{Permission(Any("allow", "deny"), Condition())},"
                + $"{Permission("allow", Any(Condition(), "'PathPrefix':'/'"))}]";
        if (fault != Fault.NoIntention)
            await EntryAsync("service-intentions", name, $"'Sources':[{{'Name':'{Source}',{access} }}]");
        HostedAgent far = _cluster.Agents[fault == Fault.CalledAgentFails ? 2 : _random.Next(2)];
        (string address, int port) = fault == Fault.ServiceIsDead ? (far.Address, NextPort()) : ("127.0.0.1", _apps.PortOf(fault, IsHttp2));
        string check = fault == Fault.NoHealthyInstance ? ",'Check':{'TTL':'1h'}" : "";
        bool isMissing = fault == Fault.CalledProxyIsMissing;
        // Only sidecars have these limits.
        if (fault is not (Fault.StreamTimesOut or Fault.RateLimit) && OneIn(5))
        {
            await RegisterAsync(far, name, $"'Address':'{address}','Port':{port}{check}");
            await EntryAsync("terminating-gateway", $"{name}-exit", $"'Services':[{{'Name':'{name}'}}]");
            await RegisterAsync(far, $"{name}-exit", $"'Kind':'terminating-gateway',{ProxyAt(far, $"{name}-exit", isMissing)}");
            return;
        }

        await SidecarAsync(far, name, ProxyAt(far, name, isMissing, check), address, port);
        if (OneIn(5) && fault != Fault.StreamTimesOut)
            await SidecarAsync(Server, $"{name}-2", ProxyAt(Server, name, false), "127.0.0.1", _apps.PortOf(Fault.None, IsHttp2));

        Task SidecarAsync(HostedAgent agent, string id, string proxy, string local, int localPort) => RegisterAsync(agent, name,
            $"'ID':'{id}','Port':{localPort},'Connect':{{'SidecarService':{{ {proxy},'Proxy':{{'LocalServiceAddress':'{local}'}} }} }}");
    }

    /// <summary>Returns the fields of a proxy's registration. Most missing ones have the usual check of their port.</summary>
    private string ProxyAt(HostedAgent agent, string service, bool isMissing, string check = "")
    {
        int port = NextPort();
        if (!isMissing)
            _running.Add((agent, service));
        else if (!OneIn(4))
            check = $",'Check':{{'TCP':'{agent.Address}:{port}','Interval':'1s'}}";
        return $"{(isMissing ? External : "")}'Address':'{agent.Address}','Port':{port}{(check.Length > 0 ? check : $",{Passing}")}";
    }

    private async Task CallerAsync()
    {
        string proxy = ProxyAt(Near, Source, Fault == Fault.CallerProxyIsMissing);
        if (_kind == "ingress-gateway")
        {
            string http = _protocol == "tcp" ? "" : $",'Hosts':['shop.example'],'RequestHeaders':{HeaderChange()}";
            await EntryAsync(_kind, Source,
                $"'Listeners':[{{'Port':{_port},'Protocol':'{_protocol}','Services':[{{'Name':'{Destination}'{http} }}]}}]");
        }
        else if (_kind == "api-gateway")
        {
            await EntryAsync(_kind, Source, $"'Listeners':[{{'Name':'l','Port':{_port},'Protocol':'{_protocol}'}}]");
            string parent = $"'Parents':[{{'Kind':'api-gateway','Name':'{Source}'}}]", to = $"'Services':[{{'Name':'{Destination}'}}]";
            await (_protocol == "tcp" ? EntryAsync("tcp-route", Source, $"{parent},{to}")
                : EntryAsync("http-route", Source, $"{parent},'Hostnames':[{Any("", "'shop.example'")}],'Rules':[{{ {Rule()}{to} }}]"));
        }

        await RegisterAsync(Near, Source, _kind.Length > 0 ? $"'Kind':'{_kind}',{proxy}"
            : $"'Port':1,'Connect':{{'SidecarService':{{ {proxy},'Proxy':{{'Upstreams':"
                + $"[{{'DestinationName':'{Destination}','LocalBindAddress':'{Near.Address}','LocalBindPort':{_port} }}]}} }} }}");
    }

    private string Rule()
    {
        if (Fault != Fault.GatewayLacksRule && !HasRule())
            return "";
        string more = Any("", "", ",'Method':'GET'", ",'Headers':[{'Match':'exact','Name':'x-role','Value':'admin'}]");
        return $"'Matches':[{{'Path':{{'Match':'prefix','Value':'/api/'}}{more} }}],"
            + $"'Filters':{{'Headers':[{HeaderChange()}]{Any("", ",'URLRewrite':{'Path':'/v2/'}")} }},";
    }
}
