using System.Security.Cryptography.X509Certificates;
using Praetor.Runtime.Agent.Checks;
using Praetor.Tests.Cli;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Agent.Checks;

/// <summary>A server cannot make its clients fetch a URL by naming it as the issuer of its certificate.</summary>
public sealed class IssuerUrlTests : IAsyncDisposable
{
    private readonly CannedServer _issuer = new(CannedServer.Answer("404 Not Found"));
    private readonly CannedServer _server;

    public IssuerUrlTests()
    {
        using var unknown = new Certificates();
        (string certificate, string key) = unknown.Issue("localhost", issuerUrl: _issuer.Url + "/issuer");
        _server = new CannedServer(static _ => CannedServer.Answer("200 OK", "[]"), X509Certificate2.CreateFromPemFile(certificate, key));
    }

    private string Url => $"https://127.0.0.1:{_server.Port}";

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _issuer.DisposeAsync();
    }

    [Theory]
    [InlineData(false, "critical")]
    [InlineData(true, "passing")]
    public async Task A_health_check_fetches_no_issuer(bool skipsVerify, string status)
    {
        Assert.Equal(status, (await Probe.RunAsync(new CheckSpec { Http = Url, TlsSkipVerify = skipsVerify })).Status);
        Assert.Empty(_issuer.Requests);
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("false", 0)]
    public async Task The_command_line_fetches_no_issuer(string verifies, int code)
    {
        Assert.Equal(code, await new TestConsole(("CONSUL_HTTP_ADDR", Url), ("CONSUL_HTTP_SSL_VERIFY", verifies)).RunAsync("catalog", "datacenters"));
        Assert.Empty(_issuer.Requests);
    }
}
