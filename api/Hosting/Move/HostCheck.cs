using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Move;
using Praetor.Api.Move.Rehearsal;
using Praetor.Api.Move.Servers;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Hosting.Move;

/// <summary>Finds what would go wrong on this host in a switch or its abort, while Consul still runs. One call at a time.</summary>
internal sealed class HostCheck(FrontHost front, string data, TimeProvider time, ILogger log)
{
    private const int MaxNamed = 5;
    private const string SeeLog = "See the log of this host";

    /// <summary>Consul lists a registration before it has stored it, and lists none in the middle of a reload.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(1);

    private readonly MoveFiles _files = new(data);
    private string? _logged;

    /// <summary>Returns what stands against a switch. What cannot be found out, or not in time, does too.</summary>
    /// <param name="token">The management token on a server; else empty.</param>
    /// <param name="cancellation">The limit.</param>
    public async Task<List<Objection>> RunAsync(string token, CancellationToken cancellation)
    {
        if (front.Agent.Running is not { Context.Config: var config } agent)
            return [new("Praetor's own agent does not run", SeeLog, CanGiveUp: front.Agent.First is not { Server: true })];
        List<Objection> found = [];
        var full = new Objection("the takeover cannot write", $"Make room in {data}", !config.Server);
        await TryAsync(full, () => Task.Run(_files.TryRoom, cancellation)).ConfigureAwait(false);
        if (config.Server && found.Count == 0)
        {
            var stuck = new Objection("Consul could not start again after an abort", $"Mend its files, or put {front.Program} back", false);
            await TryAsync(stuck, () => ValidateAsync(cancellation)).ConfigureAwait(false);
        }

        await TryAsync(new("no agent could start with today's files", "Mend them", !config.Server), LoadAsync).ConfigureAwait(false);
        if (ReloadableKeys.Pending(front.Agent.First!.Keys.Root, config.Keys.Root) is [_, ..] keys)
            found.Add(new($"Praetor has read other values than Consul for {string.Join(", ", keys)}", "Restart the agent", true));
        if (FormerConsul.IsMissing(config.Keys.Root))
            found.Add(new("ports.grpc may change its protocol, because Consul's version is not stored", "Restart the agent", true));
        await TryAsync(new("its services and checks cannot be compared with Consul's", SeeLog, true), async () =>
        {
            List<LocalFinding> first = await CompareAsync(agent, token, cancellation).ConfigureAwait(false);
            if (first.Count == 0)
                return;
            await time.Delay(s_settling, cancellation).ConfigureAwait(false);
            List<LocalFinding> second = await CompareAsync(agent, token, cancellation).ConfigureAwait(false);
            found.AddRange(second.IntersectBy(first.Select(static each => each.Text), static each => each.Text)
                .GroupBy(static each => each.Kind, static (kind, all) => Summary(kind, [.. all])));
        }).ConfigureAwait(false);
        return found;

        async Task TryAsync(Objection ifFailed, Func<Task> step)
        {
            try
            {
                await step().ConfigureAwait(false);
            }
            catch (Exception cause)
                when (MoveControl.IsExpected(cause) || cause is AgentStartException or ChildStartException or JsonException)
            {
                string reason = cause is OperationCanceledException ? "no answer in time" : cause.Message.Replace('\t', ' ');
                found.Add(ifFailed with { Text = GoQuote.Printable($"{ifFailed.Text}: {reason.ReplaceLineEndings(" ").Trim()}") });
            }
        }
    }

    private static Objection Summary(string kind, List<LocalFinding> all) => new(
        $"{kind} would not be as with Consul: {string.Join("; ", all.Take(MaxNamed).Select(static each => each.Text))}"
            + (all.Count > MaxNamed ? $"; and {all.Count - MaxNamed} more" : ""),
        kind == ProxyTrial.Route ? "Mend the proxy's token or settings" : "Reload the agent with SIGHUP, or register them again", true);

    /// <summary>Consul's words may quote a value, so they stay on this host.</summary>
    private async Task ValidateAsync(CancellationToken cancellation)
    {
        string? refusal = await front.Validate(Path.Join(_files.Own, "validate"), cancellation).ConfigureAwait(false);
        if (Interlocked.Exchange(ref _logged, refusal) != refusal && refusal is not null)
            HostLog.ConfigWarning(log, $"{front.Program} validate: {refusal}");
        if (refusal is not null)
            throw new AgentStartException("its `validate` fails, and the log of this host says why");
    }

    /// <summary>Unlike a start, Consul's <c>validate</c> reads no certificate and registers nothing.</summary>
    private async Task LoadAsync()
    {
        ConfigLoad load = front.LoadAll();
        if ((load.Error ?? await front.Agent.Refusal(load.Config!).ConfigureAwait(false)) is { } error)
            throw new AgentStartException(error);
        if (await LocalServices.TrialOf(load.Config!).LoadAsync(new MemoryAgentStore(isPersistent: false)).ConfigureAwait(false) is null)
            throw new AgentStartException(FileComparison.Refused);
        lock (ChildConnections.WorkingDirectory)
            _ = AgentCertificates.Load(load.Config!);
    }

    private async Task<List<LocalFinding>> CompareAsync(InertAgent.Parts agent, string token, CancellationToken cancellation)
    {
        await front.Agent.Reloaded.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        front.Agent.FollowStoredTokens();
        LocalSetup setup = LocalServices.TrialOf(agent.Context.Current) with { Tokens = agent.Context.Tokens };
        var comparison = new FileComparison(data, setup, front.Consul.AskAsync, Texts.FirstOf(token, setup.Tokens.OfAgent));
        List<LocalFinding> all = await comparison.RunAsync(agent.Datacenter.AskAsync, cancellation).ConfigureAwait(false);
        _files.Note(comparison.Listed);
        return all.FindAll(static each => each.Details.Count > 0);
    }
}
