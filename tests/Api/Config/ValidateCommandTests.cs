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
    [InlineData("""services { name = "a" check { id = "m" ttl = "1s" } } checks { name = "m" ttl = "1s" }""", "\"a\" loses that check")]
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

    /// <summary>~ is a directory with the file agent.hcl, and a link that leads nowhere.</summary>
    [Theory]
    [InlineData("""data_dir = "~/agent.hcl/data" """, "data_dir \"~/agent.hcl/data\": not a directory")]
    [InlineData("""data_dir = "~/link/data" """, "data_dir \"~/link/data\" cannot be created: the link ~/link leads nowhere")]
    [InlineData("""data_dir = "/proc/none/data" """, "data_dir \"/proc/none/data\" cannot be created: /proc: ")]
    [InlineData("""pid_file = "~" """, "pid_file \"~\": is a directory")]
    [InlineData("""pid_file = "~/link" """, "the directory of pid_file \"~/link\" does not exist")]
    [InlineData("""log_file = "~" """, "log_file \"~\": is a directory")]
    [InlineData("""log_file = "~/agent.hcl/" """, "log_file \"~/agent.hcl/\": not a directory")]
    [InlineData("""addresses { http = "unix://~" }""", "the socket \"~\": is a directory")]
    [InlineData("""addresses { grpc = "unix://~/no/s" } ports { grpc = 8502 }""", "the directory of the socket \"~/no/s\"")]
    [InlineData("""audit { enabled = true, sink "a" { path = "~", rotate_bytes = 1 } }""", "audit.sink.path \"~\": is a directory")]
    [InlineData("""ui_dir = "~/no" """, "ui_config.dir \"~/no\": no such file or directory")]
    [InlineData("""ui_config { metrics_provider_files = ["~/no"] }""", "metrics_provider_files \"~/no\": no such")]
    [InlineData("""tls { defaults { ca_file = "~/a", cert_file = "~/b", key_file = "~/c" } }""", "tls.defaults.key_file \"~/c\": no such")]
    [InlineData("""tls { grpc { ca_path = "~/no" } }""", "tls.grpc.ca_path \"~/no\": no such")]
    [InlineData("""connect { proxy_paths = ["~/agent.hcl"] }""", "connect.proxy_paths \"~/agent.hcl\": not a directory")]
    [InlineData("""auto_config { intro_token_file = "~" }""", "auto_config.intro_token_file \"~\": is a directory")]
    [InlineData("""telemetry { dogstatsd_addr = "unix://~/no" }""", "telemetry.dogstatsd_addr \"~/no\": no such")]
    [InlineData("""retry_join = ["provider=k8s kubeconfig=~/no"]""", "retry_join \"~/no\": no such")]
    [InlineData("""server = true, snapshot_agent { local_storage { path = "~/no" } }""", "local_storage.path \"~/no\": no such")]
    [InlineData("""watches = [{ type = "nodes", args = ["~/agent.hcl"] }]""", "watches.args \"~/agent.hcl\": permission denied")]
    [InlineData("""enable_script_checks = true, service { name = "m", check { args = ["~/no"], interval = "1s" } }""", "args \"~/no\"")]
    [InlineData("""
        server = true, connect { ca_provider = "vault", ca_config {
          address = "https://vault.test", token = "t", root_pki_path = "a", intermediate_pki_path = "b", ca_file = "~/no" } }
        """, "connect.ca_config \"~/no\": no such")]
    [InlineData("""
        connect { proxy = "built-in" } service { name = "m", port = 1, connect { sidecar_service { proxy {
          upstreams = [{ destination_name = "db", local_bind_socket_path = "~/no/s" }] } } } }
        """, "local_bind_socket_path \"~/no/s\" does not exist")]
    public async Task A_path_that_the_agent_could_not_use_is_a_warning(string settings, string warning)
    {
        File.CreateSymbolicLink(Path.Join(_directory.Path, "link"), "no/where");

        (int code, string printed) = await ValidateAsync(settings.Replace("~", _directory.Path, StringComparison.Ordinal));

        Assert.True(code == 0, printed);
        Assert.Contains(warning, printed.Replace(_directory.Path, "~", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Paths_that_the_agent_would_create_get_no_warning_and_are_not_created()
    {
        Assert.Equal((0, ""), await ValidateAsync("""
            server = true, pid_file = "~/data/pid", log_file = "~/logs/of/agent/", addresses { http = "unix://~/data/http.sock" }
            snapshot_agent { local_storage { path = "~/data/backups" } }
            """.Replace("~", _directory.Path, StringComparison.Ordinal)));
        Assert.Single(Directory.GetFileSystemEntries(_directory.Path));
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
        string data = settings.StartsWith("data_dir", StringComparison.Ordinal) ? "" : $"data_dir = \"{_directory.Path}/data\", ";
        await File.WriteAllTextAsync(path, $"""{data}bind_addr = "127.0.0.1", {settings}""");
        var console = new TestConsole();
        return (await console.RunAsync("validate", path), console.Error);
    }
}
