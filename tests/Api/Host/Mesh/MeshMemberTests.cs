using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Mesh;

/// <summary>Services that have their certificates from an agent without state, in real connections (mesh 1.3, 1.5, 1.7).</summary>
public sealed class MeshMemberTests : IAsyncLifetime
{
    private AgentCluster _cluster = null!;

    private HostedAgent Agent => _cluster.Agents[^1];

    public async ValueTask InitializeAsync()
    {
        _cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        await Agent.UntilAsync(async () => (await Agent.GetAsync("/v1/agent/connect/ca/roots")).Status == 200, "roots");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Two_services_talk_through_mutual_tls()
    {
        (Task<SslStream> client, Task<SslStream> server) = await MeetAsync();

        await using SslStream web = await client, db = await server;

        Assert.EndsWith("/ns/default/dc/dc1/svc/web", ((X509Certificate2)db.RemoteCertificate!).GetNameInfo(X509NameType.UrlName, false), StringComparison.Ordinal);
        await web.WriteAsync("hello"u8.ToArray());
        byte[] received = new byte[5];
        await db.ReadExactlyAsync(received);
        Assert.Equal("hello"u8.ToArray(), received);
    }

    [Fact]
    public async Task A_client_that_an_intention_denies_is_refused()
    {
        Assert.Equal(200, (await Agent.SendAsync("PUT", "/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"deny"}""")).Status);

        (Task<SslStream> client, Task<SslStream> server) = await MeetAsync();

        AuthenticationException refused = await Assert.ThrowsAsync<AuthenticationException>(() => server);
        Assert.Equal("Matched L4 intention: default/web => default/db (Precedence: 9, Action: DENY)", refused.Message);
        await (await client).DisposeAsync();
    }

    [Fact]
    public async Task Connections_succeed_while_the_root_is_replaced()
    {
        JsonElement before = await Agent.JsonAsync("/v1/agent/connect/ca/leaf/web");
        JsonElement oldRoots = await Agent.JsonAsync("/v1/agent/connect/ca/roots");

        Reply changed = await Agent.SendAsync("PUT", "/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"LeafCertTTL":"72h","PrivateKeyType":"ec","PrivateKeyBits":384}}""");
        Assert.Equal((200, ""), (changed.Status, changed.Body));

        JsonElement after = before;
        await Agent.UntilAsync(async () => (after = await Agent.JsonAsync("/v1/agent/connect/ca/leaf/web")).GetProperty("SerialNumber").GetString() != before.GetProperty("SerialNumber").GetString(), "new certificate");
        Assert.True(after.GetProperty("ModifyIndex").GetInt64() > before.GetProperty("ModifyIndex").GetInt64());
        // Peers that know only the old root accept the new certificate, and those that know the new one accept the old certificate.
        Assert.True(Verifies(after, oldRoots));
        Assert.True(Verifies(before, await Agent.JsonAsync("/v1/agent/connect/ca/roots")));
        (Task<SslStream> client, Task<SslStream> server) = await MeetAsync();
        await (await client).DisposeAsync();
        await (await server).DisposeAsync();
    }

    [Fact]
    public void The_guide_shows_the_tested_class()
    {
        string source = File.ReadAllText(Repository.Files("MeshMember.cs").Single());
        IEnumerable<string> lines = source[source.IndexOf("public sealed class", StringComparison.Ordinal)..].TrimEnd().Split('\n').Select(static line => line.Length > 0 ? "    " + line : "");

        Assert.Contains(string.Join('\n', lines), File.ReadAllText(Repository.Files("mesh-member.md").Single()), StringComparison.Ordinal);
    }

    /// <summary>The service web connects to the service db.</summary>
    private async Task<(Task<SslStream> Client, Task<SslStream> Server)> MeetAsync()
    {
        var agent = new HttpClient { BaseAddress = new Uri($"http://{Agent.Address}:8500") };
        using var listener = new TcpListener(IPAddress.Parse(Agent.Address), 0);
        listener.Start();
        Task<TcpClient> accepting = listener.AcceptTcpClientAsync();
        var connection = new TcpClient();
        await connection.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        return (new MeshMember(agent, "web").ConnectAsync(connection.GetStream(), "db"), new MeshMember(agent, "db").AcceptAsync((await accepting).GetStream()));
    }

    private static bool Verifies(JsonElement leaf, JsonElement roots)
    {
        var sent = new X509Certificate2Collection();
        sent.ImportFromPem(leaf.GetProperty("CertPEM").GetString());
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.ExtraStore.AddRange(sent);
        foreach (JsonElement root in roots.GetProperty("Roots").EnumerateArray())
            chain.ChainPolicy.CustomTrustStore.ImportFromPem(root.GetProperty("RootCert").GetString());
        return chain.Build(sent[0]);
    }
}
