using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Requests;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>Forwards a connection without requests (dataplane 11.1). Whatever fails, the client sees a connection that closes without data.</summary>
internal static class TcpSession
{
    private const string IdleOfProcess = "connect.tcp_idle_timeout (or -tcp-idle-timeout)";

    private static readonly TimeSpan s_undelivered = ProxyLimits.Connect + TimeSpan.FromSeconds(1);

    /// <summary>The pauses after failed handshakes, while routes may lag behind Kubernetes.</summary>
    private static readonly int[] s_pausesMs = [50, 150, 400, 900];

    public static Task RunAsync(Connection connection) =>
        connection.Router is null ? TryAsync(connection, mayRepeat: false) : RunByRoutesAsync(connection);

    /// <summary>Kubernetes may choose a pod that routes do not have yet. No byte of the client leaves before the handshake.</summary>
    private static async Task RunByRoutesAsync(Connection connection)
    {
        TimeProvider time = connection.Services.Time;
        long begun = time.GetTimestamp();
        bool MayRepeat(int tries) => tries < s_pausesMs.Length && time.GetElapsedTime(begun) < ProxyLimits.Connect;
        for (int tries = 0; !await TryAsync(connection, MayRepeat(tries)).ConfigureAwait(false); tries++)
            await time.Delay(TimeSpan.FromMilliseconds(s_pausesMs[tries]), connection.Watchdog.Token).ConfigureAwait(false);
    }

    /// <summary>Returns false if a handshake has failed that may be repeated.</summary>
    private static async Task<bool> TryAsync(Connection connection, bool mayRepeat)
    {
        var record = new CallRecord(connection, null);
        Instance? instance = Admit(connection, record);
        bool hasEnded = false;
        RouteTimeout idle = connection.Entrance!.IdleTimeoutNs is not 0 and long own ? new(own, RouteTimeout.IdleOfProxy, IsDefault: false)
            : new(connection.Services.Options.TcpIdleTimeout.Ticks * TimeSpan.NanosecondsPerTick, IdleOfProcess, IsDefault: false);
        try
        {
            if (instance is null)
                return true;
            connection.Watchdog.Watch(idle.Nanoseconds > 0 ? ProxyLimits.Of(idle.Nanoseconds, default) : ProxyLimits.Never);
            using Link upstream = await ConnectAsync().ConfigureAwait(false);
            instance.Cluster.Report(instance, isSuccess: true);
            instance.Cluster.Calls.Add(Outcome.Good);
            record.UpstreamSource = upstream.Socket.LocalEndPoint;
            await Tunnel.RunAsync(connection.Link, upstream, connection.Watchdog, Received, Sent).ConfigureAwait(false);
        }
        catch (UpstreamException error) when (mayRepeat && error.IsOfHandshake)
        {
            record.Flags = "UF";
            record.TlsFailure = error.TlsReason;
            return false;
        }
        catch (UpstreamException error)
        {
            instance!.Cluster.Report(instance, error);
            instance.Cluster.Calls.Add(Outcome.Failed);
            (record.Flags, record.TlsFailure) = ("UF", error.TlsReason);
        }
        finally
        {
            if (instance is not null && connection.Watchdog.Reason == Expiry.Idle)
                NoteCut(connection, instance, idle);
            instance?.Cluster.Connections.Return();
            instance?.Leave();
            connection.Entrance!.Log?.Write(record);
        }

        return true;

        // Takes another instance of the same cluster for one whose host name does not resolve.
        async Task<Link> ConnectAsync()
        {
            for (int tries = 1; ; tries++)
            {
                try
                {
                    return await instance.ConnectAsync(http: null, connection.Watchdog.Token).ConfigureAwait(false);
                }
                catch (UpstreamException error) when (error.IsUnresolved)
                {
                    if (!instance.Cluster.PassOver(instance, tries) || instance.Cluster.Pick(null, null) is not { } next)
                        throw;
                    instance.Cluster.Report(instance, error);
                    instance.Leave();
                    instance = next;
                    instance.Enter();
                    record.Upstream = instance.Address;
                }
            }
        }

        void Received(int count)
        {
            if (count == 0)
                hasEnded = true;
            record.BytesReceived += count;
            connection.Entrance!.Stats.BytesReceived.Add(count);
        }

        void Sent(int count)
        {
            // A far sidecar that cannot deliver a session can only close it. It knows that by the end of its own time to connect.
            if (count == 0 && record.BytesSent == 0 && !hasEnded && instance.Cluster.Tls is not null && record.Elapsed < s_undelivered)
                instance.Cluster.NoteUndelivered(instance);
            record.BytesSent += count;
            connection.Entrance!.Stats.BytesSent.Add(count);
        }
    }

    /// <summary>That is no failed call: pools leave their spare connections idle.</summary>
    private static void NoteCut(Connection connection, Instance instance, RouteTimeout idle) => instance.Cluster.NoteCut(
        $"{instance.Address}: time-out: no byte moved for {idle.Description}", connection.Entrance!.Stats.IdleTimeouts);

    /// <summary>Returns the instance, entered and with a place among its cluster's connections. Null if the session is refused.</summary>
    private static Instance? Admit(Connection connection, CallRecord record)
    {
        Entrance entrance = connection.Entrance!;
        if (entrance.Access?.Allows(connection.Caller) == false)
        {
            connection.NoteDenied();
            record.Details = Answer.Denied.Details;
            return null;
        }

        Cluster? cluster = entrance.ClusterFor(connection.ServerName);
        Instance? instance = entrance.Plan.Pod is null ? cluster?.Pick(null, entrance.DestinationOf(connection))
            : connection.Router?.Pick(connection.Destination!);
        record.Cluster = (entrance.Plan.Pod is null ? cluster : instance?.Cluster)?.Plan.Name;
        if (instance is null)
        {
            entrance.Stats.NoRoute.Add(1);
            record.Flags = (cluster is null ? Answer.NoRoute : Answer.NoInstance).Flags;
            return null;
        }

        if (!instance.Cluster.Connections.TryTake())
        {
            instance.Cluster.NoteOverflow();
            record.Flags = Answer.Overflow.Flags;
            return null;
        }

        instance.Enter();
        record.Upstream = instance.Address;
        return instance;
    }
}
