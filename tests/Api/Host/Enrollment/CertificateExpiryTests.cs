using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Api.Hosting.Enrollment;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Host.Enrollment;

/// <summary>What an agent tells about the end of its certificates and of those of the mesh (config 5.11, 8).</summary>
public sealed class CertificateExpiryTests
{
    private const string Metrics = "/v1/agent/metrics?format=prometheus";
    private const string Guarded = """
        telemetry { prometheus_retention_time = "60s" disable_hostname = true }
        acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" default = "root" } }
        """;

    [Fact]
    public void The_log_grows_more_urgent_until_the_certificate_has_expired()
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("server.dc1.consul");
        TlsContext tls = TlsContext.Load(new TlsSettings { CertFile = certificate, KeyFile = key });
        var time = new ManualTime();
        time.Advance(tls.Certificate!.TargetCertificate.NotAfter.ToUniversalTime() - TimeSpan.FromDays(100) - time.GetUtcNow());
        var log = new RecordedLog();
        var expiry = new CertificateExpiry(() => [tls, tls], ExpiryThresholds.Default, time, log);
        Assert.Equal(100 * 86400, Assert.Single(expiry.Measure()).Value);

        foreach (int days in new[] { 0, 20, 60, 17, 4 })
        {
            time.Advance(TimeSpan.FromDays(days));
            expiry.Check();
        }

        Assert.Equal([LogLevel.Information, LogLevel.Warning, LogLevel.Error, LogLevel.Error], log.Lines.Select(static line => line.Level));
        Assert.All(log.Lines, line => Assert.Contains($"certificate={certificate} ", line.Text, StringComparison.Ordinal));
    }

    [Fact]
    public void The_end_of_the_CA_is_measured_and_logged_weeks_before()
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("server.dc1.consul");
        TlsContext tls = TlsContext.Load(new TlsSettings { CertFile = certificate, KeyFile = key, CaFile = certificates.CaFile });
        var time = new ManualTime();
        time.Advance(tls.Authorities[0].NotAfter.ToUniversalTime() - TimeSpan.FromDays(20) - time.GetUtcNow());
        var log = new RecordedLog();
        var expiry = new CertificateExpiry(() => [tls], ExpiryThresholds.Default, time, log);

        expiry.Check();

        Assert.Equal(20 * 86400, Assert.Single(expiry.MeasureFiles(), static each => each.Tags[0].Value is "ca").Value);
        Assert.Contains(log.Lines, static line => line.Level == LogLevel.Warning
            && line.Text.Contains("the CA of this agent's TLS certificate expires soon", StringComparison.Ordinal));
    }

    [Fact]
    public void A_trusted_CA_that_has_not_issued_the_certificate_does_not_count()
    {
        using Certificates certificates = new(), other = new("Old CA");
        (string certificate, string key) = certificates.Issue("server.dc1.consul");
        TlsContext tls = TlsContext.Load(new TlsSettings { CertFile = certificate, KeyFile = key, CaFile = other.CaFile });

        var expiry = new CertificateExpiry(() => [tls], ExpiryThresholds.Default, new ManualTime(), new RecordedLog());

        Assert.Equal("certificate", Assert.Single(expiry.MeasureFiles()).Tags[0].Value);
    }

    [Fact]
    public async Task A_running_agent_logs_the_end_when_it_comes()
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("server.dc1.consul");
        TlsContext tls = TlsContext.Load(new TlsSettings { CertFile = certificate, KeyFile = key });
        var time = new ManualTime();
        time.Advance(tls.Certificate!.TargetCertificate.NotAfter.ToUniversalTime() - TimeSpan.FromSeconds(25) - time.GetUtcNow());
        var log = new RecordedLog();
        using var stop = new CancellationTokenSource();
        Task running = new CertificateExpiry(() => [tls], ExpiryThresholds.Default, time, log).RunAsync(stop.Token);

        time.Advance(TimeSpan.FromSeconds(26));

        await log.UntilAsync("the TLS certificate of this agent has expired");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task Agents_report_their_own_certificate_the_authority_and_the_leaves_of_services_and_proxies()
    {
        using var certificates = new Certificates();
        (string certificate, string key) = certificates.Issue("localhost");
        using var log = new LogLines();
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: Guarded, log: log);
        HostedAgent server = cluster.Agents[0], client = await cluster.AddAsync(isServer: false, settings: JsonSerializer.Serialize(new
        {
            tls = new { https = new { cert_file = certificate, key_file = key } },
            connect = new { proxy = "built-in" },
        }));
        await client.UntilBodyAsync("/v1/agent/connect/ca/leaf/web", "CertPEM");
        await client.SendAsync("PUT", "/v1/agent/service/register",
            JsonSerializer.Serialize(new { Name = "db", Address = client.Address, Port = 1, Connect = new { SidecarService = new { } } }));

        await client.UntilBodyAsync(Metrics, "\nconsul_agent_tls_cert_expiry 2");
        foreach (string service in new[] { "web", "db" })
        {
            string labels = $"{{datacenter=\"dc1\",namespace=\"default\",service=\"{service}\"}}";
            await client.UntilBodyAsync(Metrics, $"\nconsul_leaf_certs_cert_expiry{labels} 25");
            await client.UntilBodyAsync(Metrics, $"\nconsul_leaf_certs_cert_renewal_failure{labels} 0\n");
        }

        await server.UntilBodyAsync(Metrics, "\nconsul_mesh_active_root_ca_expiry{datacenter=\"dc1\"} 3");
        Reply ofServer = await server.UntilBodyAsync(Metrics, "\nconsul_mesh_active_signing_ca_expiry{datacenter=\"dc1\"} 3");
        Assert.Contains("\nconsul_agent_tls_cert_expiry NaN\n", ofServer.Body, StringComparison.Ordinal);
        Assert.Contains(log.All, static line => line.Contains("the TLS certificate of this agent expires soon", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_metrics_of_certificates_can_be_turned_off()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: """
            telemetry { prometheus_retention_time = "60s" certificate { enabled = false } }
            """);
        await cluster.Agents[0].UntilBodyAsync("/v1/agent/connect/ca/leaf/web", "CertPEM");

        Reply metrics = await cluster.Agents[0].UntilBodyAsync(Metrics, "raft_peers");

        Assert.DoesNotContain("_expiry", metrics.Body, StringComparison.Ordinal);
    }
}
