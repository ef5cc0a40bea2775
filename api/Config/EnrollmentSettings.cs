using System.Net;
using System.Text;
using Praetor.Api.AuthMethods;
using Praetor.Api.Config.Schema;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Config;

/// <summary>auto_encrypt and auto_config (config 5.10, datacenters 7).</summary>
public sealed class EnrollmentSettings(ConfigReader keys)
{
    private const string Static = "auto_config.authorization.static";

    [Setting("This client agent gets its certificate from the servers.", Shown = "AutoEncryptTLS")]
    public bool AutoEncrypt { get; } = keys.Flag("auto_encrypt.tls");
    [Setting("This server issues certificates to client agents.", Shown = "AutoEncryptAllowTLS")]
    public bool AllowsAutoEncrypt { get; } = keys.Flag("auto_encrypt.allow_tls");
    [Setting("This client agent gets its certificate, token and gossip key from the servers.")]
    public bool AutoConfig { get; } = keys.Flag("auto_config.enabled");
    [Setting("This server answers `auto_config` requests that bring a valid JWT.")]
    public bool AllowsAutoConfig { get; } = keys.Flag("auto_config.authorization.enabled");
    /// <summary>True if this agent gets its certificate from the servers.</summary>
    public bool Enrolls => AutoEncrypt || AutoConfig;
    [Setting("auto_config.intro_token", "The secret JWT that a client agent shows; `CONSUL_INTRO_TOKEN` wins.")]
    public string IntroToken { get; } = Environment.GetEnvironmentVariable("CONSUL_INTRO_TOKEN") is { Length: > 0 } given ? given : keys.Text("auto_config.intro_token");
    [Setting("File that holds the JWT.")]
    public string IntroTokenFile { get; } = keys.Text("auto_config.intro_token_file");
    [Setting("Servers to ask, in the forms of `retry_join`.")]
    public IReadOnlyList<string> Servers { get; } = ClusterSettings.Addresses(keys, "auto_config.server_addresses");
    /// <summary>Entries of server_addresses that ask a cloud for addresses.</summary>
    public IReadOnlyList<CloudJoinLine> ServersCloud { get; } = ClusterSettings.Clouds(keys, "auto_config.server_addresses");
    [Setting("auto_config.dns_sans", "Further DNS names for the agent's certificate.", Type = ConfigType.StringList)]
    [Setting("auto_encrypt.dns_san", "Further DNS names for the agent's certificate.", Type = ConfigType.StringList)]
    public IReadOnlyList<string> Names { get; } = keys.List(keys.Flag("auto_config.enabled") ? "auto_config.dns_sans" : "auto_encrypt.dns_san");
    [Setting("auto_config.ip_sans", "Further addresses for the agent's certificate.", Type = ConfigType.StringList)]
    [Setting("auto_encrypt.ip_san", "Further addresses for the agent's certificate.", Type = ConfigType.StringList)]
    public IReadOnlyList<IPAddress> Addresses { get; } = AddressesOf(keys, keys.Flag("auto_config.enabled") ? "auto_config.ip_sans" : "auto_encrypt.ip_san");
    [Setting(Static + ".claim_assertions", "Filter expressions that the mapped claims must satisfy.")]
    public IReadOnlyList<string> Assertions { get; } = keys.List($"{Static}.claim_assertions");
    /// <summary>authorization.static in JSON, as the settings of an auth method.</summary>
    [Setting(Static + ".jwt_validation_pub_keys", "Public keys that verify the JWT, in PEM.", Type = ConfigType.StringList)]
    [Setting(Static + ".{jwks_url,oidc_discovery_url}", "URL of the keys that verify the JWT.")]
    [Setting(Static + ".{jwks,oidc_discovery}_ca_cert", "The CA of the URL of keys, in PEM.")]
    [Setting(Static + ".jwt_supported_algs", "Accepted signature algorithms.", Type = ConfigType.StringList)]
    [Setting(Static + ".bound_issuer", "The issuer that the JWT must name.")]
    [Setting(Static + ".bound_audiences", "Audiences of which the JWT must name one.", Type = ConfigType.StringList)]
    [Setting(Static + ".{claim,list_claim}_mappings", "Names under which assertions see claims.", Type = ConfigType.StringMap)]
    [Setting(Static + ".{expiration,not_before,clock_skew}_leeway", "A duration by which the JWT's times may be off.")]
    public string Method { get; } = MethodOf(keys);

    /// <summary>Start errors, as <see cref="ConfigRules"/> takes them.</summary>
    internal IEnumerable<string?> Errors(AgentConfig config)
    {
        if (Enrolls && Names.FirstOrDefault(static name => !Ascii.IsValid(name)) is { } odd)
            yield return $"the DNS name {GoQuote.Quote(odd)} for the agent's certificate is not in ASCII";
        if (AutoConfig)
        {
            if (!config.Tls.InternalRpc.VerifyOutgoing)
                yield return "auto_config.enabled cannot be set without configuring TLS for server communications";
            if (config.Server)
                yield return "auto_config.enabled cannot be set to true for server agents.";
            if (IntroToken.Length == 0 && IntroTokenFile.Length == 0)
                yield return "One of auto_config.intro_token, auto_config.intro_token_file or the CONSUL_INTRO_TOKEN environment variable must be set to enable auto_config";
            if (Servers.Count + ServersCloud.Count == 0)
                yield return "auto_config.enabled is set without providing a list of addresses";
            if (AutoEncrypt)
                yield return "both auto_encrypt.tls and auto_config.enabled cannot be set to true.";
            if (config.DataDirectory.Length == 0)
                yield return "auto_config.enabled cannot be set without a data_dir";
        }

        if (!AllowsAutoConfig)
            yield break;
        if (!config.Server)
            yield return "auto_config.authorization.enabled cannot be set to true for client agents";
        if (config.Acl.Enabled && !config.HasLocalTokens)
            yield return "auto_config.authorization.enabled requires acl.enable_token_replication outside the primary datacenter";
        if (config.Tls.InternalRpc.CertFile.Length == 0)
            yield return "auto_config.authorization.enabled cannot be set without providing a TLS certificate for the server";
        yield return IntroTokens.Refusal(Method, Assertions);
    }

    private static List<IPAddress> AddressesOf(ConfigReader keys, string path)
    {
        var addresses = new List<IPAddress>();
        foreach (var text in keys.List(path))
        {
            if (ConfigReader.ParseAddress(text) is { } address)
                addresses.Add(address);
            else
                keys.Warnings.Ignore($"Cannot parse ip {GoQuote.Quote(text)} from {path}");
        }

        return addresses;
    }

    /// <summary>Auth methods have the same names without underscores, and leeways in nanoseconds.</summary>
    private static string MethodOf(ConfigReader keys) => CompactJson.ObjectOf(json =>
    {
        foreach (var (key, value) in keys.Root.FindPath(Static)?.Members ?? [])
        {
            if (key is "claim_assertions" or "allow_reuse")
                continue;
            json.Name(key.Replace("_", "", StringComparison.Ordinal));
            if (key.EndsWith("_leeway", StringComparison.Ordinal))
                json.Number(GoDuration.FromTimeSpan(keys.Duration($"{Static}.{key}")));
            else
                json.Any(ConfigBlockValues.ToJson(value));
        }
    });
}
