using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Praetor.Api.Config.Schema;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The secrets of a new cluster, and the configuration of its agents. All names must have passed their checks.</summary>
internal sealed class NewCluster(string datacenter, List<NewServer> servers)
{
    /// <summary>Name of the shared token of the clients, and of its policy.</summary>
    public const string ClientsToken = "clients";

    private const string ReadServices = """service_prefix "" { policy = "read" }""";

    private readonly string _gossipKey = NewGossipKey();
    private readonly string _clientToken = NewSecret();
    private readonly string _dnsToken = NewSecret();
    private readonly List<string> _serverTokens = servers.ConvertAll(static _ => NewSecret());

    /// <summary>May do everything. Secret.</summary>
    public string Management { get; } = NewSecret();

    /// <summary>May read the metrics of agents. Secret.</summary>
    public string Metrics { get; } = NewSecret();

    private bool IsIPv4 => servers[0].Address.AddressFamily == AddressFamily.InterNetwork;

    /// <summary>An address of the servers' kind. The default fails on a machine with several, such as one with Docker.</summary>
    private string ClientAddress =>
        IPAddress.IsLoopback(servers[0].Address) ? (IsIPv4 ? "127.0.0.1" : "::1")
        : IsIPv4 && AddressKinds.IsPrivate(servers[0].Address) ? "{{ GetPrivateIP }}"
        : $$$"""{{ GetDefaultInterfaces | include \"type\" \"IPv{{{(IsIPv4 ? 4 : 6)}}}\" | include \"flags\" \"forwardable\" """
            + """| attr \"address\" }}""";

    /// <summary>The configuration of all client agents.</summary>
    public string OfClients() => $$"""
        # A client agent. This file holds secrets. Put your own settings and services into other files of this directory.

        # The address at which other machines reach this one.
        bind_addr = "{{ClientAddress}}"

        # Its services stay in the catalog during a restart.
        leave_on_terminate = false

        # It gets its certificate from the servers, and renews it by itself.
        auto_encrypt {
          tls = true
        }

        {{Common(_clientToken, "", "")}}
        """;

    /// <summary>The configuration of a server.</summary>
    public string Of(NewServer server) => $$"""
        {{Title(server.Host)}} This file holds secrets. Put your own settings into other files of this directory.

        server           = true
        bootstrap_expect = {{servers.Count}}
        node_name        = "{{server.Node}}"
        bind_addr        = "{{server.Address}}"

        # Other machines reach the API, the web UI and the metrics over HTTPS. HTTP and DNS stay on loopback.
        addresses {
          https = "{{server.Address}}"
        }

        ports {
          https = 8501
        }

        ui_config {
          enabled = true
        }

        performance {
          raft_multiplier = 1
        }

        # A failed server stays a member until it returns or another takes its place.
        autopilot {
          min_quorum = {{servers.Count}}
        }

        # The leader writes the backups. Copy this directory of every server to another place.
        snapshot_agent {
          snapshot {
            interval = "1h"
            retain   = 30
          }

          local_storage {
            path = "/opt/consul/backups"
          }
        }

        auto_encrypt {
          allow_tls = true
        }

        {{Common(_serverTokens[servers.IndexOf(server)], OwnCertificate, InitialTokens())}}
        """;

    private static string OwnCertificate => $"""

            cert_file = "{Installed}/{KeyPair}"
            key_file  = "{Installed}/{KeyPair}"
        """;

    public static string Title(string host) => $"# The server {host}.";

    public static string NewGossipKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    public static string NewSecret() => new Guid(RandomNumberGenerator.GetBytes(16)).ToString();

    private string Common(string agentToken, string certificate, string initialTokens) => $$"""
        datacenter     = "{{datacenter}}"
        data_dir       = "/opt/consul"
        retry_join     = [{{string.Join(", ", servers.Select(static server => $"\"{server.Host}\""))}}]
        retry_interval = "5s"
        encrypt        = "{{_gossipKey}}"

        # A change of the keyring needs a token, which the servers check.
        encrypt_verify_changes = true

        # Changed files of this directory and renewed certificates take effect by themselves. A changed tls/ca.pem needs a reload.
        auto_reload_config = true

        connect {
          enabled = true
          proxy   = "built-in"
        }

        telemetry {
          prometheus_retention_time = "60s"
          disable_hostname          = true
        }

        tls {
          defaults {
            ca_file   = "{{Installed}}/{{Trusted}}"{{certificate}}
          }

          internal_rpc {
            verify_incoming        = true
            verify_outgoing        = true
            verify_server_hostname = true
          }
        }

        acl {
          enabled                  = true
          default_policy           = "deny"
          enable_token_persistence = true

          tokens {
            agent = "{{agentToken}}"
            dns   = "{{_dnsToken}}"
          }{{initialTokens}}
        }

        """;

    private string InitialTokens() => string.Concat(
    [
        $$"""


          # The first leader creates these tokens once. A token that you delete later stays deleted.
          initial_tokens {
            name       = "management"
            secret     = "{{Management}}"
            management = true
          }
        """,
        .. servers.Select(server => Block(AgentToken(server.Node, _serverTokens[servers.IndexOf(server)]))),
        Token(ClientsToken, _clientToken,
            ["""node_prefix "" { policy = "write" }""", .. servers.Select(static server => NodeRule(server.Node, "read")), ReadServices]),
        Token("dns", _dnsToken, """node_prefix "" { policy = "read" }""", ReadServices),
        Token("metrics", Metrics, """agent_prefix "" { policy = "read" }"""),
    ]);

    public static string NodeRule(string node, string level) => $$"""node "{{node}}" { policy = "{{level}}" }""";

    /// <summary>The token of one agent. The name of a policy has no dot.</summary>
    public static InitialToken AgentToken(string node, string secret) =>
        new($"agent-{node.Replace('.', '_')}", secret, $"{NodeRule(node, "write")}\n{ReadServices}\n");

    private static string Token(string name, string secret, params string[] rules) => Block(new(name, secret, string.Join('\n', rules)));

    public static string Block(InitialToken token) => $$"""


          initial_tokens {
            name   = "{{token.Name}}"
            secret = "{{token.Secret}}"
            rules  = <<-END
              {{token.Rules!.TrimEnd().ReplaceLineEndings("\n      ")}}
              END
          }
        """;
}
