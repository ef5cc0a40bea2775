using Praetor.Tests.Cli;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Config;

/// <summary>What <c>validate</c> says about files that load, but would end a start (cli 8.23).</summary>
public sealed class ValidateCommandTests : IDisposable
{
    private const string Script = """args = ["true"], interval = "10s" """;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData($$"""service { name = "m", check { {{Script}} } }""", "Failed to register service \"m\": Scripts are disabled")]
    [InlineData($$"""check { name = "m", service_id = "nope", {{Script}} }""", "Failed to register check 'm': Scripts are disabled")]
    [InlineData("""ports { sidecar_min_port = 0, sidecar_max_port = 0 } service { name = "m", port = 1, connect { sidecar_service {} } }""",
        "Failed to register service \"m\"")]
    [InlineData("""log_level = "loud" """, "Invalid log level")]
    [InlineData("""node_id = "x" """, "specified NodeID is invalid")]
    [InlineData("""enable_syslog = true, syslog_facility = "x" """, "invalid syslog facility")]
    [InlineData("""encrypt = "AAAA" """, "Invalid encryption key")]
    [InlineData("""recursors = ["a:b:c"]""", "Invalid recursor address")]
    [InlineData("""domain = "a..b" """, "cannot be part of a DNS name")]
    [InlineData("""watches = [{ type = "nodes" }]""", "Must define a watch handler")]
    [InlineData("""tls { defaults { verify_incoming = true, cert_file = "no.pem", key_file = "no.key" } }""", "no CA certificates")]
    [InlineData("""tls { defaults { cert_file = "no.pem" } }""", "cert_file and key_file must be set together")]
    [InlineData("""telemetry { statsd_address = "x", retry_failed_connection = false }""", "x is not host:port")]
    [InlineData("""addresses { http = "unix://" }""", "is empty or too long")]
    [InlineData("""addresses { http = "unix://a.sock" } unix_sockets { mode = "rw" }""", "invalid mode specified: rw")]
    [InlineData("""advertise_addr = "10.0.0.010" """, "10.0.0.010 has a number with a leading zero")]
    public async Task What_no_agent_could_start_with_is_refused(string settings, string error)
    {
        (int code, string printed) = await ValidateAsync(settings);

        Assert.Equal(1, code);
        Assert.Contains(error, printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""check { name = "m", service_id = "nope", ttl = "10s" }""", "service \"nope\", which none of these files defines")]
    [InlineData("""tls { defaults { cert_file = "no.pem", key_file = "no.key" } }""", "on this machine: Failed to load TLS material")]
    [InlineData("""client_addr = "192.0.2.77" """, "on this machine: no interface has the address 192.0.2.77")]
    [InlineData("""pid_file = "/no/such/pid" """, "on this machine: the directory of pid_file")]
    [InlineData("""check { name = "m", os_service = "x", interval = "1s" }""", "on this machine: Failed to register check 'm'")]
    [InlineData("""retry_join = ["127.0.0.010"]""", "retry_join: an address is not used: 127.0.0.010 has a number with a leading zero")]
    public async Task What_depends_on_the_machine_or_on_other_files_is_a_warning(string settings, string warning)
    {
        (int code, string printed) = await ValidateAsync(settings);

        Assert.Equal(0, code);
        Assert.Contains(warning, printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""retry_join = ["127.1:8301"]""", "retry_join: 127.1")]
    [InlineData("""start_join = ["a/0x7f.1"]""", "retry_join: 0x7f.1")]
    [InlineData("""retry_join = ["127.0.0.256"]""", "retry_join: 127.0.0.256")]
    [InlineData("""telemetry { statsd_address = "2130706433:8125" }""", "telemetry.statsd_address: 2130706433")]
    [InlineData("""ui_config { metrics_proxy { base_url = "http://127.1/a" } }""", "ui_config.metrics_proxy.base_url: 127.1")]
    [InlineData("""connect { ca_config { address = "https://127.1:8200" } }""", "connect.ca_config.address: 127.1")]
    [InlineData("""service { name = "m", address = "127.0.1" }""", "service \"m\": 127.0.1")]
    [InlineData("""service { name = "m", check { name = "c", tcp = "127.1:80", interval = "1s" } }""", "check \"c\": 127.1")]
    public async Task A_host_of_numbers_that_is_no_address_is_a_warning(string settings, string start)
    {
        (int code, string printed) = await ValidateAsync(settings);

        Assert.Equal(0, code);
        Assert.Contains($"{start} is no IP address", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Addresses_and_host_names_get_no_warning() => Assert.Equal((0, ""),
        await ValidateAsync("""retry_join = ["127.0.0.1:8301", "1/127.0.0.1", "::1", "[::1]:8301", "1.a.test", "b1"]"""));

    [Fact]
    public async Task Allowed_scripts_and_checks_of_sidecars_are_valid_and_nothing_is_written()
    {
        Assert.Equal((0, ""), await ValidateAsync($$"""
            enable_local_script_checks = true
            service { name = "m", port = 1, connect { sidecar_service {} } }
            check { name = "c", service_id = "m-sidecar-proxy", {{Script}} }
            """));
        Assert.Single(Directory.GetFileSystemEntries(_directory.Path));
    }

    private async Task<(int Code, string Error)> ValidateAsync(string settings)
    {
        string path = Path.Combine(_directory.Path, "agent.hcl");
        await File.WriteAllTextAsync(path, $"""data_dir = "{_directory.Path}/data", bind_addr = "127.0.0.1", {settings}""");
        var console = new TestConsole();
        return (await console.RunAsync("validate", path), console.Error);
    }
}
