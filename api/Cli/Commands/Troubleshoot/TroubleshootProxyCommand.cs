using System.Net;
using Praetor.Api.Cli.Flags;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Troubleshoot;

/// <summary>troubleshoot proxy (cli 8.22).</summary>
internal sealed class TroubleshootProxyCommand : EnvoyAdminCommand
{
    private readonly StringFlag _id;
    private readonly StringFlag _ip;

    /// <summary>Declares the flags.</summary>
    public TroubleshootProxyCommand()
    {
        _id = Declare(new StringFlag("upstream-envoy-id",
            "Id of an upstream with a listener of its own. The UPSTREAM_ENVOY_ID environment variable sets it too."));
        _ip = Declare(new StringFlag("upstream-ip",
            "Address that is dialed through a transparent proxy. The UPSTREAM_IP environment variable sets it too."));
    }

    /// <inheritdoc/>
    public override string Usage => "troubleshoot proxy [options]";

    /// <inheritdoc/>
    public override string Description => """
        Asks an Envoy whether it has all that a call of one upstream needs: valid certificates, a
        listener, routes, clusters and healthy endpoints. "troubleshoot upstreams" lists the ids
        and addresses. The exit code is 0 whenever Envoy has answered, also if a check has failed.

            $ consul troubleshoot proxy -upstream-envoy-id=db
            $ consul troubleshoot proxy -upstream-ip=240.0.0.1
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        string? id = call.FlagOrVariable(_id, "UPSTREAM_ENVOY_ID"), ip = call.FlagOrVariable(_ip, "UPSTREAM_IP");
        if (id is null && ip is null)
        {
            call.Io.Error.WriteLine("-upstream-envoy-id OR -upstream-ip is required.");
            return call.Io.Fail($"\"{call.Io.ProgramName} troubleshoot upstreams\" lists both.");
        }

        IPAddress? address = null;
        if (ip is not null && !GoAddress.TryParse(ip, out address))
            return call.Io.Fail($"-upstream-ip must be an IP address, not \"{ip}\"");
        return await PrintAsync(call, "Error running the tests: ", async envoy =>
        {
            ConfigDump dump = await envoy.ConfigAsync(cancellation).ConfigureAwait(false);
            var checks = new ProxyChecks(
                dump, await envoy.GetAsync("/clusters?format=json", cancellation).ConfigureAwait(false), call.Io.ProgramName);
            checks.Certificates(await envoy.GetAsync("/certs", cancellation).ConfigureAwait(false), call.Io.Time.GetUtcNow());
            checks.Counters(
                await envoy.CountAsync("update_rejected", cancellation).ConfigureAwait(false),
                await envoy.CountAsync("upstream_cx_connect_fail", cancellation).ConfigureAwait(false));
            if (id is not null)
                checks.Upstream(id);
            if (address is not null)
                checks.Upstream(address);
            return checks.Text();
        }).ConfigureAwait(false);
    }
}
