using System.Net;
using Praetor.Tests.Dns;
using Praetor.Tests.Host.Peering;
using Praetor.Tests.Host.Proxies;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.NamedPorts;

/// <summary>Services with named ports on the ways in and out of a client agent (http-agent 2.9, mesh 6.3).</summary>
public sealed class NamedPortTests(PortsCluster cluster) : IClassFixture<PortsCluster>
{
    private const string Given = "'Ports':[{'Name':'http','Port':8080,'Default':true},{'Name':'Metrics','Port':9090}]";
    private const string Shown = """[{"Name":"http","Port":8080,"Default":true},{"Name":"Metrics","Port":9090,"Default":false}]""";
    private const string One = "{'Name':'a','Port':1,'Default':true}";
    private const string Upstream =
        "'Kind':'connect-proxy','Port':1,'Proxy':{'DestinationServiceName':'a','Upstreams':[{'LocalBindPort':2,";

    private HostedAgent Client => cluster.Client;

    [Theory]
    [InlineData("agent/services", "\"Port\":8080,\"Ports\":")]
    [InlineData("agent/service/shown", "\"Port\":8080,\"Ports\":")]
    [InlineData("agent/health/service/name/shown", "\"Port\":8080,\"Ports\":")]
    [InlineData("health/service/shown", "\"Port\":8080,\"Ports\":")]
    [InlineData("catalog/service/shown", "\"ServicePort\":8080,\"ServicePorts\":")]
    [InlineData("catalog/node/c1", "\"Meta\":null,\"Ports\":")]
    [InlineData("catalog/node-services/c1", "\"Meta\":null,\"Ports\":")]
    public async Task Each_endpoint_shows_the_ports_beside_its_old_field(string path, string before)
    {
        await Client.RegisterAsync("shown", Given);

        // The later reads may come from a view.
        for (int i = 0; i < 3; i++)
        {
            string body = (await Client.GetAsync($"/v1/{path}")).Body;
            Assert.Contains(before + Shown, body, StringComparison.Ordinal);
            Assert.DoesNotContain("consul-ports", body, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("null")]
    [InlineData("[]")]
    public async Task An_empty_list_counts_as_absent(string ports)
    {
        await Client.RegisterAsync("plain", $"'Port':80,'Ports':{ports}");
        await Client.WriteAsync("/v1/catalog/register", $"{{'Node':'n','Address':'a','Service':{{'Service':'plain','Ports':{ports}}}}}");

        Assert.DoesNotContain("Ports", (await Client.GetAsync("/v1/health/service/plain")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'Ports':[{'Name':' ','Port':1}]", "Ports.Name cannot be empty")]
    [InlineData("'Ports':[{'Name':'a'}]", "Ports.Port must be greater than zero")]
    [InlineData("'Ports':[{'Name':'a','Port':65536}]", "Ports.Port must be at most 65535")]
    [InlineData($"'Ports':[{One},{One}]", "Ports.Name \"a\" has to be unique")]
    [InlineData($"'Ports':[{One},{{'Name':'b','Port':1,'Default':true}}]", "Only one port can be marked as default")]
    [InlineData("'Ports':[{'Name':'a','Port':1}]", "One of the Ports must be marked as Default")]
    [InlineData($"'Port':1,'Ports':[{One}]", "Cannot set both Port and Ports")]
    [InlineData($"'Kind':'mesh-gateway','Ports':[{One}]", "Ports cannot be set for a mesh-gateway")]
    [InlineData($"'Connect':{{'Native':true}},'Ports':[{One}]", "Port or SocketPath must be set for a Connect native service.")]
    [InlineData("'TaggedAddresses':{'consul-ports':{}}", "the tagged address \"consul-ports\" is reserved")]
    [InlineData($"'Proxy':{{'LocalServicePorts':[{One}]}}", "Proxy.LocalServicePorts can only be set for a connect-proxy")]
    [InlineData(Upstream + "'DestinationName':'b','DestinationPort':'a.b'}]}", "must be a name of 1 to 63 letters, digits and dashes")]
    [InlineData(Upstream + "'DestinationName':'b','DestinationPort':'a','DestinationPeer':'p'}]}", "used with a destination peer")]
    [InlineData(Upstream + "'DestinationName':'b','DestinationPort':'a','DestinationType':'prepared_query'}]}", "with a prepared query")]
    public async Task Bad_ports_are_refused_on_every_way_in(string fields, string text)
    {
        string service = $"{{'Service':'bad',{fields}}}";

        Reply agent = await PutAsync("agent/service/register", $"{{'Name':'bad',{fields}}}");
        Reply catalog = await PutAsync("catalog/register", $"{{'Node':'n','Address':'a','Service':{service}}}");
        Reply txn = await PutAsync("txn", $"[{{'Service':{{'Verb':'set','Node':'s1','Service':{service}}}}}]");

        Assert.Equal((400, 500, 409), (agent.Status, catalog.Status, txn.Status));
        Assert.StartsWith("Validation failed: ", agent.Body, StringComparison.Ordinal);
        Assert.All([agent, catalog, txn], reply => Assert.Contains(text, reply.Body.Replace("\\\"", "\""), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_transaction_stores_ports_and_a_query_finds_the_default_one()
    {
        Reply stored = await Client.WriteAsync("/v1/txn",
            $"[{{'Node':{{'Verb':'set','Node':{{'Node':'t','Address':'10.0.0.1'}}}}}},"
            + $"{{'Service':{{'Verb':'set','Node':'t','Service':{{'Service':'txn',{Given}}}}}}}]");
        await Client.WriteAsync("/v1/query", "{'Name':'ported','Service':{'Service':'txn'}}", method: "POST");

        Assert.Contains($"\"Meta\":null,\"Ports\":{Shown}", stored.Body, StringComparison.Ordinal);
        Assert.Contains($"\"Port\":8080,\"Ports\":{Shown}", (await Client.GetAsync("/v1/query/ported/execute")).Body);
        Assert.Equal("8080", await SrvAsync(Client, "ported.query.consul"));
    }

    [Fact]
    public async Task A_change_of_the_default_alone_reaches_the_catalog_and_DNS()
    {
        await Client.RegisterAsync("moved", Given);
        for (int i = 0; i < 3; i++)
            Assert.Equal(("8080", "9090"), (await SrvAsync(Client, "moved.service.consul"), await SrvAsync(Client, Metrics("moved"))));

        await Client.RegisterAsync("moved", "'Ports':[{'Name':'http','Port':8080},{'Name':'Metrics','Port':9090,'Default':true}]");

        await UntilTextAsync(() => SrvAsync(Client, "moved.service.consul"), "9090");
    }

    [Fact]
    public async Task Prometheus_gets_the_default_port_and_a_label_for_each_name()
    {
        await Client.RegisterAsync("scraped", $"'Address':'10.0.0.7',{Given}");

        string body = (await Client.GetAsync("/v1/health/services?service=scraped&format=prometheus")).Body;

        Assert.Contains("\"targets\":[\"10.0.0.7:8080\"]", body, StringComparison.Ordinal);
        Assert.Contains("\"__meta_consul_service_port_Metrics\":\"9090\"", body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""ports = [{ name = "http", port = 8080, default = true }, { name = "Metrics", port = 9090 }]""", "Registered service")]
    [InlineData("""port = 1, ports = [{ name = "a", port = 1, default = true }]""", "Service 'filed' has both 'port' and 'ports'")]
    [InlineData("""ports = [{ name = "a", port = 1 }]""", "Invalid ports configuration for service 'filed': One of the Ports")]
    public async Task The_command_takes_ports_from_a_file(string keys, string text)
    {
        using var files = new TemporaryDirectory();
        string path = Path.Combine(files.Path, "service.hcl");
        await File.WriteAllTextAsync(path, $"service {{ name = \"filed\", {keys} }}", TestContext.Current.CancellationToken);

        (int code, string output, string error) = await Client.RunAsync("services", "register", path);

        Assert.Contains(text, output + error, StringComparison.Ordinal);
        Assert.True(code != 0 || await SrvAsync(Client, Metrics("filed")) == "9090");
    }

    [Fact]
    public async Task A_restarted_agent_has_the_ports_of_its_services_and_upstreams()
    {
        await Client.RegisterAsync("kept", Given
            + ",'Connect':{'SidecarService':{'Proxy':{'Upstreams':[{'DestinationName':'a','DestinationPort':'b','LocalBindPort':"
            + $"{NextPort()},'LocalBindAddress':'{Client.Address}'}}]}},'Address':'{Client.Address}'}}}}");

        await cluster.Agents.RestartAsync(Client);
        await cluster.Agents.WaitUntilWholeAsync();

        string sidecar = (await Client.GetAsync("/v1/agent/service/kept-sidecar-proxy")).Body;
        Assert.Contains($"\"Port\":8080,\"Ports\":{Shown}", (await Client.GetAsync("/v1/agent/service/kept")).Body);
        Assert.Contains($"\"LocalServicePort\":8080,\"LocalServicePorts\":{Shown}", sidecar, StringComparison.Ordinal);
        Assert.Contains("\"DestinationPort\":\"b\"", sidecar, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_gets_the_ports()
    {
        await using AgentCluster other = await AgentCluster.StartAsync(servers: 1);
        HostedAgent peer = other.Agents[0];
        await Client.RegisterAsync("web", Given);

        await peer.DialAsync(cluster.Server, "p");
        await cluster.Server.ExportWebAsync("p");

        await peer.UntilBodyAsync("/v1/health/service/web?peer=p", $"\"Port\":8080,\"Ports\":{Shown}");
        Assert.Equal("9090", await SrvAsync(peer, "web.service.p.peer.metrics.port.consul"));
    }

    [Fact]
    public async Task Intentions_decide_about_calls_to_each_port()
    {
        using NamedApp main = new("main"), admin = new("admin");
        await Client.PortsAsync("guarded", main, admin);
        (int toDefault, int toAdmin) = await Client.CallsBothAsync("guarded");
        await Client.UntilAnswerAsync(toAdmin, "closed");
        Assert.Equal(0, admin.Connections);

        await Client.EntryAsync("service-intentions", "guarded", "'Sources':[{'Name':'to-guarded','Action':'allow'}]");

        await Client.UntilAnswerAsync(toAdmin, "admin");
        await Client.UntilAnswerAsync(toDefault, "main");
    }

    private static string Metrics(string service) => $"{service}.service.metrics.port.consul";

    private static async Task<string> SrvAsync(HostedAgent agent, string name)
    {
        DnsMessage reply = await DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(name, "SRV"), "udp");
        return string.Concat(reply.AnswerData.Select(static data => data.Split(' ')[2]));
    }

    private Task<Reply> PutAsync(string path, string body) => Client.SendAsync("PUT", $"/v1/{path}", body.Replace('\'', '"'));
}
