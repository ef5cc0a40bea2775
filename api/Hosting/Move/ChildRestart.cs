using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.Background;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Hosting.Move;

/// <summary>Starts the Consul of a fenced server again, with what it had only in memory: statuses of checks, and tokens.</summary>
internal sealed class ChildRestart(FrontHost front, CheckStandIns standIns, TimeProvider time, ILogger log) : IDisposable
{
    private const int SigHup = 1;

    private static readonly TimeSpan s_askLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_startLimit = TimeSpan.FromMinutes(2);

    /// <summary>Consul syncs as soon as it has a leader. A reload in the middle of that would deregister its services.</summary>
    private static readonly TimeSpan s_firstSync = TimeSpan.FromSeconds(2);

    private ConsulCheck[] _checks = [];
    private volatile Task _restoring = Task.CompletedTask;
    private volatile bool _isStarting;

    /// <summary>True until Consul has its tokens again. Its loads meanwhile are no reason to forget them.</summary>
    public bool IsUnderWay => _isStarting || !_restoring.IsCompleted;

    /// <summary>Call it before the fence, while Consul can still judge a token.</summary>
    public Task PrepareAsync(string token) => TryAsync(async () =>
    {
        using var limit = time.Deadline(s_askLimit);
        _checks = [];
        _checks = await front.Consul.ChecksAsync(token, limit.Token).ConfigureAwait(false);
    });

    /// <summary>Returns when requests may be passed on.</summary>
    public async Task RunAsync(string token, CancellationToken cancellation)
    {
        _isStarting = true;
        Task reloaded = Task.CompletedTask;
        await TryAsync(async () =>
        {
            AgentConfig config = front.LoadAll().Config ?? throw new IOException("the configuration cannot be loaded");
            MemoryAgentStore stored = ConsulRegistrations.Read(config.Keys.Text("data_dir"));
            LocalSnapshot local = await LocalServices.TrialOf(config).LoadAsync(stored).ConfigureAwait(false) ?? LocalSnapshot.Empty;
            // A check that has left the files may have lost its service, and would then stop the start.
            ConsulCheck[] checks = [.. _checks.Where(each => local.Checks.ContainsKey(each.Id))
                .Select(each => each with { Token = local.Checks[each.Id].Token })];
            if (standIns.Write(checks, config.Keys.Items("services")) is not [_, ..] arguments)
                return;
            using var limit = time.Deadline(s_startLimit);
            if (!await front.Child.TryRunAsync(arguments, front.AnswersAsync, limit.Token).ConfigureAwait(false))
                throw new IOException("Consul did not start with them");
            reloaded = TryAsync(() => ReloadAsync(token, cancellation));
        }).ConfigureAwait(false);
        standIns.Withdraw();
        front.Child.Run();
        _restoring = Task.WhenAll(reloaded, front.Agent.Tokens.SetAgainAsync(token, time, cancellation));
        Duties.OfProcess.Track("restart of Consul", _restoring);
        _isStarting = false;
    }

    public void Dispose() => standIns.Withdraw();

    private async Task ReloadAsync(string token, CancellationToken cancellation)
    {
        await front.AwaitLeaderAsync(cancellation).ConfigureAwait(false);
        await time.Delay(s_firstSync, cancellation).ConfigureAwait(false);
        var reload = new DatacenterRequest("PUT", "/v1/agent/reload") { Token = token };
        int status = 0;
        await TryAsync(async () => status = (await front.Consul.AskAsync(reload, cancellation)).Status).ConfigureAwait(false);
        if (status != 200 && await front.AnswersAsync().ConfigureAwait(false))
            front.Child.Signal(SigHup, stops: false);
        // A reload goes back to the tokens of the files.
        await front.Agent.Tokens.SetAgainAsync(token, time, cancellation).ConfigureAwait(false);
    }

    private async Task TryAsync(Func<Task> action)
    {
        try
        {
            await action().ConfigureAwait(false);
        }
        catch (Exception failure) when (MoveControl.IsExpected(failure))
        {
            MoveLog.StatusesNotKept(log, failure.Message);
        }
    }
}
