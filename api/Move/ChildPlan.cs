using System.Net;
using Praetor.Api.Config;
using Praetor.Core.Json;

namespace Praetor.Api.Move;

/// <summary>Which listeners the front takes from Consul, and where Consul listens in their place (cli 7.5). Pure.</summary>
/// <param name="Config">The settings of the public listeners.</param>
/// <param name="Directory">A directory that only this user can enter.</param>
/// <param name="Dns">A free port of the loopback address.</param>
internal sealed record ChildPlan(AgentConfig Config, string Directory, IPEndPoint Dns)
{
    /// <summary>The variable that names Consul's program.</summary>
    public const string Variable = "PRAETOR_MOVE_FROM";

    /// <summary>The limit of Linux for the path of a socket.</summary>
    private const int MaxPathBytes = 107;

    private const string HttpsName = "https.sock";

    /// <summary>The socket of Consul's HTTP API.</summary>
    public string HttpPath => Path.Join(Directory, "http.sock");

    /// <summary>True if HTTPS stays with Consul, which keeps a certificate from its servers only in memory.</summary>
    public bool LeavesHttps => Config.Addresses.Https.Count > 0 && Config.Enrollment.Enrolls && Config.Tls.Https.CertFile.Length == 0;

    /// <summary>The listeners with TLS that the front opens.</summary>
    public IReadOnlyList<ListenAddress> Https => LeavesHttps ? [] : Config.Addresses.Https;

    /// <summary>False if Consul could not be given a socket in this directory: it splits addresses, and reads them as templates.</summary>
    public static bool CanHoldSockets(string directory) =>
        System.Text.Encoding.UTF8.GetByteCount(Path.Join(directory, HttpsName)) <= MaxPathBytes
        && !directory.Any(static each => char.IsWhiteSpace(each) || char.IsControl(each) || each is '"' or '\\' or '{');

    /// <summary>
    /// Returns the last arguments of Consul. Each address is named, because one in a file wins over <c>client_addr</c>. The port of HTTPS
    /// keeps its number, on which the TLS of gRPC depends.
    /// </summary>
    public string[] Overrides()
    {
        List<string> addresses = [$"http = \"unix://{HttpPath}\""], ports = [];
        if (Config.Ports.Http <= 0)
            ports.Add("http = 8500");
        if (Https.Count > 0)
            addresses.Add($"https = \"unix://{Path.Join(Directory, HttpsName)}\"");
        if (Config.Addresses.Dns.Count > 0)
        {
            addresses.Add($"dns = \"{Dns.Address}\"");
            ports.Add(FormattableString.Invariant($"dns = {Dns.Port}"));
        }

        // To Consul, all passed requests come from one address. But a port that stays public must keep its limit.
        string limits = LeavesHttps ? "" : " limits { http_max_conns_per_client = 0 }";
        return ["-hcl", $"addresses {{ {string.Join(", ", addresses)} }} ports {{ {string.Join(", ", ports)} }} pid_file = \"\"{limits}"];
    }

    /// <summary>Returns the JSON that a field of DebugConfig has without <see cref="Overrides"/>; null if they do not change it.</summary>
    public byte[]? PublicValue(string field, int maxConnections) => field switch
    {
        "HTTPAddrs" => Texts([.. Config.Addresses.Http.Select(static each => each.ToUri())]),
        "HTTPSAddrs" => Texts([.. Config.Addresses.Https.Select(static each => each.ToUri())]),
        "DNSAddrs" => Texts([.. Config.Addresses.Dns.SelectMany(static each => new[] { each.ToUri(), each.ToUri("udp") })]),
        "HTTPPort" => CompactJson.BytesOf(json => json.Number(Config.Ports.Http)),
        "DNSPort" => CompactJson.BytesOf(json => json.Number(Config.Ports.Dns)),
        "HTTPMaxConnsPerClient" => CompactJson.BytesOf(json => json.Number(maxConnections)),
        "PidFile" => CompactJson.BytesOf(json => json.String(Config.PidFile)),
        _ => null,
    };

    private static byte[] Texts(string[] texts) => CompactJson.BytesOf(json =>
    {
        json.BeginArray();
        foreach (string text in texts)
            json.String(text);
        json.EndArray();
    });
}
