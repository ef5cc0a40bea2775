using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Logging;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Cli.Agent;

/// <summary>
/// Finds what would end the start of an agent whose configuration loads (cli 8.23), with the checks of the parts themselves.
/// It binds no port, writes no file and runs no check.
/// </summary>
internal static class StartRehearsal
{
    /// <summary>Returns why no agent could start with this configuration, or null.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="warnings">Receives the obstacles that another machine need not have.</param>
    public static async Task<string?> RunAsync(AgentConfig config, List<string> warnings)
    {
        string? refusal = (LogLevels.TryParse(config.Log.Level, out _) ? null : LogLevels.Refusal(config.Log.Level))
            ?? NodeIdFile.Resolve(config.NodeId, dataDirectory: "", Guid.NewGuid, out _)
            ?? (config.Log.Syslog ? SyslogSocket.Refusal(config.Log.SyslogFacility) : null)
            ?? UnsupportedSettings.Refusal(config)
            ?? AgentCertificates.Refusal(config)
            ?? Telemetry.Refusal(config.Telemetry)
            ?? GossipService.KeyRefusal(config)
            ?? DnsApi.Refusal(config)
            ?? SocketRefusal(config.Addresses)
            ?? ConfiguredWatches.Read(config, out _)
            ?? await RegisterAsync(config, warnings).ConfigureAwait(false);
        if (refusal is not null)
            return refusal;
        warnings.AddRange(UnsupportedSettings.Warnings(config));
        var paths = new ConfiguredPaths(config);
        if (CertificateWarning(config) is { } ofCertificate)
            warnings.Add(ofCertificate);
        warnings.AddRange(Obstacles(config).Concat(paths.OfStart()).OfType<string>().Distinct().Select(OnThisMachine));
        warnings.AddRange(paths.Others().OfType<string>().Distinct()
            .Select(static fault => $"A path is unusable on this machine: {fault}"));
        return null;
    }

    private static string? SocketRefusal(AddressSettings addresses) =>
        addresses.Http.Concat(addresses.Https).Any(static listener => listener.SocketPath is not null)
            ? addresses.SocketFile.SyntaxError()
            : null;

    private static string OnThisMachine(string obstacle) => $"An agent would not start on this machine: {obstacle}";

    /// <summary>Registers the services and checks, first as on a machine that can run every kind of check.</summary>
    private static async Task<string?> RegisterAsync(AgentConfig config, List<string> warnings)
    {
        AgentOptions node = LocalServices.IdentityOf(config);
        AgentDefinitions definitions = LocalServices.DefinitionsOf(config);
        CheckRunnerOptions here = LocalServices.OptionsOf(config, static () => throw new InvalidOperationException("no check runs"));
        CheckRunnerOptions anywhere = new()
        {
            ScriptsFromFiles = here.ScriptsFromFiles,
            ScriptsFromRemote = here.ScriptsFromRemote,
            HasOsServices = true,
        };
        List<CheckSpec> orphans = [];
        if (await TrialRegistration.RunAsync(node, anywhere, definitions, orphans).ConfigureAwait(false) is { } refusal)
            return refusal;
        warnings.AddRange(RepeatedIds.In(definitions));
        warnings.AddRange(orphans.Select(static check => $"check {GoQuote.Quote(check.Name)} belongs to the service "
            + $"{GoQuote.Quote(check.ServiceId)}, which none of these files defines: an agent would not start with them alone"));
        if (await TrialRegistration.RunAsync(node, here, definitions, []).ConfigureAwait(false) is { } obstacle)
            warnings.Add(OnThisMachine(obstacle));
        return null;
    }

    private static IEnumerable<string?> Obstacles(AgentConfig config)
    {
        AddressSettings addresses = config.Addresses;
        yield return ForeignAddress(config, addresses.Bind);
        yield return ForeignAddress(config, addresses.SerfLan.Address);
        foreach (ListenAddress listener in (ListenAddress[])[.. addresses.Dns, .. addresses.Http, .. addresses.Https])
            yield return listener.EndPoint is { } own ? ForeignAddress(config, own.Address) : null;
    }

    private static string? CertificateWarning(AgentConfig config)
    {
        try
        {
            return AgentCertificates.Load(config).Rpc.OwnFault(config.Server) is { } fault
                ? $"Agents with the same CAs would refuse this certificate: {fault.Text}"
                : null;
        }
        catch (AgentStartException unusable)
        {
            return OnThisMachine(unusable.Message);
        }
    }

    private static string? ForeignAddress(AgentConfig config, IPAddress address) =>
        AddressKinds.IsAny(address) || IPAddress.IsLoopback(address)
        || config.Keys.Host.Addresses().Any(own => own.Address.GetAddressBytes().AsSpan().SequenceEqual(address.GetAddressBytes()))
            ? null
            : $"no interface has the address {address}";
}
