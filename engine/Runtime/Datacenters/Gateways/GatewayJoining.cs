using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime.Gossip;

namespace Praetor.Runtime.Datacenters.Gateways;

/// <summary>Takes the place of retry_join_wan when datacenters federate through mesh gateways (datacenters 5).</summary>
/// <param name="locator">Knows the gateways.</param>
/// <param name="join">Joins any server of a datacenter. Returns null or the error.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class GatewayJoining(GatewayLocator locator, Func<string, Task<string?>> join, TimeProvider time, ILogger log)
{
    /// <summary>Port of addresses without one, such as those from a cloud: that of a gateway without settings.</summary>
    private const int DefaultPort = 8443;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    private readonly DutyState _joining = DutyState.Lapsing("WAN join");
    private readonly LogPace _pace = new(kinds: 1, pauseMs: 30_000);

    /// <summary>Joins missing datacenters until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.WhenAll(locator.Missing().Select(JoinAsync)).WaitAsync(cancellation).ConfigureAwait(false);
            await time.Delay(s_period, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Keeps <see cref="GatewayLocator.Configured"/> current until cancelled. Host names are resolved for each connection.</summary>
    public async Task FindPrimaryAsync(IReadOnlyList<string> addresses, IReadOnlyList<ISeedSource> clouds, TimeSpan interval, CancellationToken cancellation)
    {
        string[] given = WithPorts(addresses);
        locator.Configured = given;
        var found = new Dictionary<ISeedSource, string[]>();
        while (clouds.Count > 0)
        {
            foreach (ISeedSource cloud in clouds)
            {
                try
                {
                    found[cloud] = WithPorts(await cloud.FindAsync(cancellation).ConfigureAwait(false));
                }
                catch (IOException failed)
                {
                    JoinLog.CannotDiscover(log, cloud.Name, failed.Message);
                }
            }

            locator.Configured = [.. given, .. found.Values.SelectMany(static each => each)];
            await time.Delay(interval > s_period ? interval : s_period, cancellation).ConfigureAwait(false);
        }
    }

    private string[] WithPorts(IReadOnlyList<string> addresses)
    {
        List<string> complete = [];
        foreach (string address in addresses)
        {
            try
            {
                (string host, int port) = SeedAddress.Split(address, DefaultPort);
                complete.Add(Hosts.WithPort(host, port));
            }
            catch (FormatException malformed)
            {
                JoinLog.CannotDiscover(log, "primary_gateways", malformed.Message);
            }
        }

        return [.. complete];
    }

    private async Task JoinAsync(string datacenter)
    {
        if (await join(datacenter).ConfigureAwait(false) is not { } error)
        {
            GatewayLog.Joined(log, datacenter);
            return;
        }

        _joining.Set($"{datacenter}, through mesh gateways: {error}");
        if (_pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            GatewayLog.NotJoined(log, datacenter, error + LogPace.More(leftOut));
    }
}
