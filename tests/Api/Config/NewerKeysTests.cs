using Praetor.Api.Cli.Agent;
using Praetor.Api.Config;
using Praetor.Runtime.Mesh;

namespace Praetor.Tests.Config;

/// <summary>The keys of Consul 1.22 to 2.1 (config 5.6, 5.8, 5.11, 6).</summary>
public sealed class NewerKeysTests
{
    [Theory]
    [InlineData("""snapshot_agent { x = 1 }""", "snapshot_agent has no effect: ")]
    [InlineData("""feature_gates { bootstrap { localized-dns = "enabled" } }""", "feature_gates.bootstrap has no effect: ")]
    [InlineData("""federation_state_anti_entropy_sync_interval = "5s" """, "_sync_interval has no effect: ")]
    [InlineData("""limits { rpc_max_header_bytes = 512 }""", "limits.rpc_max_header_bytes has no effect: ")]
    [InlineData("""telemetry { certificate { cache_duration = "5m" } }""", "telemetry.certificate.cache_duration has no effect: ")]
    [InlineData("""reporting { snapshot_retention_time = "24h" }""", "\"reporting.snapshot_retention_time\" is a Consul Enterprise")]
    [InlineData("""tls { defaults { tls_ecdh_curves = "X25519MLKEM768, X25519" } }""", "tls.defaults.tls_ecdh_curves has no effect: ")]
    [InlineData("""tls { internal_rpc { tls_ecdh_curves = "P-256" } }""", "tls.internal_rpc.tls_ecdh_curves has no effect: ")]
    [InlineData("""tls { https { tls_ecdh_curves = "P-384" } }""", "tls.https.tls_ecdh_curves has no effect: ")]
    [InlineData("""tls { grpc { tls_ecdh_curves = "P-521" } }""", "set Groups in the file that OPENSSL_CONF names")]
    [InlineData("""http_config { write_timeout = "30s" }""", "blocking queries that wait longer are cut off")]
    [InlineData("""http_config { read_header_timeout = "-1s" }""", "http_config.read_header_timeout is negative, so there is no such")]
    [InlineData("""http_config { read_timeout = "-1s" }""", "http_config.read_timeout is negative")]
    [InlineData("""http_config { write_timeout = "-1s" }""", "http_config.write_timeout is negative")]
    [InlineData("""http_config { idle_timeout = "-1s" }""", "http_config.idle_timeout is negative")]
    public void A_key_that_cannot_do_what_is_expected_gets_a_warning(string settings, string warning) =>
        Assert.Contains(warning, ConfigHarness.Warnings(settings), StringComparison.Ordinal);

    [Theory]
    [InlineData("""tls { https { tls_ecdh_curves = "P-256,P-224" } }""", "tls.https.tls_ecdh_curves: invalid curve P-224")]
    [InlineData("""http_config { idle_timeout = "10" }""", "http_config.idle_timeout: invalid duration")]
    [InlineData("""telemetry { certificate { info_threshold_days = -1 } }""", "info_threshold_days cannot be -1")]
    public void A_bad_value_is_an_error(string settings, string error) =>
        Assert.Contains(error, ConfigHarness.Error(settings), StringComparison.Ordinal);

    [Theory]
    [InlineData("{}")]
    [InlineData("""http_config { read_timeout = "0s" write_timeout = "-1s" }""")]
    public void Without_a_positive_value_there_is_no_time_out(string settings) => Assert.Null(ConfigHarness.Good(settings).Http.Timeouts);

    [Fact]
    public void The_time_outs_of_Consul_are_read_without_a_warning()
    {
        const string Settings = """
            http_config { read_header_timeout = "10s" read_timeout = "14m" write_timeout = "15m" idle_timeout = "120s" }
            """;
        var expected = new HttpTimeouts(
            TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(14), TimeSpan.FromMinutes(15), TimeSpan.FromMinutes(2));

        Assert.Equal((expected, ""), (ConfigHarness.Good(Settings).Http.Timeouts, ConfigHarness.Warnings(Settings)));
    }

    [Fact]
    public void The_thresholds_of_certificates_are_read()
    {
        TelemetrySettings unset = ConfigHarness.Good("{}").Telemetry, set = ConfigHarness.Good("""
            telemetry { certificate {
                enabled = false exclude_auto_renewable = true critical_threshold_days = 1 warning_threshold_days = 2 info_threshold_days = 3
            } }
            """).Telemetry;

        Assert.Equal((true, new ExpiryThresholds(7, 30, 90, false)), (unset.WatchesCertificates, unset.Expiry));
        Assert.Equal((false, new ExpiryThresholds(1, 2, 3, true)), (set.WatchesCertificates, set.Expiry));
    }

    [Fact]
    public void The_banner_of_a_server_shows_its_default_port_for_gRPC_with_TLS() =>
        Assert.Contains("gRPC: -1, gRPC-TLS: 8503,", StartupBanner.Render(ConfigHarness.Good("server = true")), StringComparison.Ordinal);
}
