using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Migration;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Import;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Restore;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>migrate (cli 12.1).</summary>
internal sealed class MigrateCommand : ClientCommand
{
    /// <summary>Changes that a run lists. A dry run lists all.</summary>
    private const int MaxLines = 20;

    /// <summary>The servers of the target write, too: they end sessions and leases.</summary>
    private const int MaxAttempts = 5;

    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));

    private readonly SourceFlags _source = new();
    private readonly BoolFlag _acceptsLosses;
    private readonly BoolFlag _back;
    private readonly BoolFlag _dryRun;
    private readonly BoolFlag _force;

    /// <summary>Declares the flags.</summary>
    public MigrateCommand() : base(ClientFlagGroups.Server)
    {
        DeclareAll(_source.All);
        _acceptsLosses = Declare(ImportText.AcceptLosses());
        _back = Declare(new BoolFlag("back", "Carries changes back to the old cluster, with requests that Consul understands."));
        _dryRun = Declare(new BoolFlag("dry-run", "Lists all changes and writes nothing."));
        _force = Declare(new BoolFlag("force", "Overwrites and deletes data that the target has of its own."));
    }

    /// <inheritdoc/>
    public override string Usage => "migrate [options] -from ADDRESS";

    /// <inheritdoc/>
    public override string Description => """
        Carries the state of a running cluster, Consul or Praetor, to the cluster at -http-addr.
        Later runs write what has changed, including deletions. The source is only read.

            $ consul migrate -from http://old:8500 -from-token-file old.token
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        try
        {
            Require(call.TooMany(0));
            Require(_source.Resolve(call, out ClientSettings old));
            Require(Client.Resolve(call, withToken: true, out ClientSettings to));
            using ConsulClient reader = Open(old with { Datacenter = to.Datacenter }), writer = Open(to);
            DateTimeOffset now = call.Io.Time.GetUtcNow();
            var options = new ImportOptions { AgentsDueBy = now + AwaitedAgents.Patience };
            ClusterCopy[] both;
            using (new Progress(call.Io, static () => "Reading both clusters"))
            {
                Task<ClusterCopy> source = ClusterCopy.TakeAsync(reader, "source", options, now, cancellation);
                both = await Task.WhenAll(source, ReadTargetAsync(call, writer, cancellation)).ConfigureAwait(false);
            }

            MigrationPlan plan;
            using (new Progress(call.Io, static () => "Comparing"))
                plan = new MigrationPlan(both[0], both[1], _back.Get(call.Flags), to.Token);
            Check(call, plan);
            if (!_dryRun.Get(call.Flags))
                return await (_back.Get(call.Flags) ? BackAsync(call, plan, writer, cancellation) : ForwardAsync(call, plan, writer, cancellation)).ConfigureAwait(false);
            Present(call, plan);
            return Conclude(call, plan, refused: [], plan.NotCarried);
        }
        catch (IOException ended)
        {
            return call.Io.Fail($"Error migrating: {CliOutput.Plain(ended.Message)}");
        }
    }

    /// <summary>A write at the target fails the restore. The next attempt then sees that write, as a later run would.</summary>
    private async Task<int> ForwardAsync(CliCall call, MigrationPlan plan, ConsulClient writer, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            bool isSupported = plan.Target.Stamp.Length > 0;
            using var writing = Writing(call, plan);
            if (isSupported && await StateWrite.TryAsync(writer, plan, cancellation).ConfigureAwait(false) is { } keys)
            {
                writing.Dispose();
                Present(call, plan);
                call.Io.Out.WriteLine($"Keys sent: {keys} of {plan.Source.State.Root.Kv.Count}");
                if (plan.ReplacesToken)
                    call.Io.Out.WriteLine("The target now has the tokens of the source. Use those from here on");
                return Conclude(call, plan, refused: [], missing: []);
            }

            if (attempt == MaxAttempts)
            {
                string cause = isSupported ? "the target keeps changing: stop its writers" : "the target runs no supported release";
                throw new MigrationException($"{cause}. Nothing is changed");
            }

            await call.Io.Time.Delay(s_backoff.After(attempt), cancellation).ConfigureAwait(false);
            plan = plan.For(await ReadTargetAsync(call, writer, cancellation).ConfigureAwait(false));
            writing.Dispose();
            Check(call, plan);
        }
    }

    private async Task<int> BackAsync(CliCall call, MigrationPlan plan, ConsulClient writer, CancellationToken cancellation)
    {
        Present(call, plan);
        using var writing = Writing(call, plan);
        List<RefusedWrite> refused = await new ApiWrites(writer).WriteAsync(plan.Changes, cancellation).ConfigureAwait(false);
        // Clients may have written meanwhile, and Consul may accept an object and drop the fields that its version lacks.
        MigrationPlan rest = plan.Changes.Count == 0 ? plan : plan.For(await ReadTargetAsync(call, writer, cancellation).ConfigureAwait(false));
        ApiAnswer marked = await writer.PutAsync(new ApiQuery($"/v1/kv/{MigrationMark.Key}"), rest.MarkBack().Encode(plan.Source), cancellation).ConfigureAwait(false);
        writing.Dispose();
        int code = Conclude(call, plan, refused, [.. rest.NotCarried, .. rest.Changes]);
        Require(marked.Error is { } error ? $"the changes are written, but the key {MigrationMark.Key} is not: {error}" : null);
        return code;
    }

    /// <summary>Ends the run if it is not safe.</summary>
    private void Check(CliCall call, MigrationPlan plan)
    {
        Require(plan.Refusal());
        if (!_acceptsLosses.Get(call.Flags) && plan.Source.State.Import?.Refusal(isOneLine: true) is { } losses)
            throw new MigrationException(losses);
        List(call.Io.Out, "Written at the target, and not by migrate:", plan.Conflicts, LinesOf(call));
        Require(!_force.Get(call.Flags) && plan.Risk() is { } risk ? $"{risk}. Nothing is changed; -force goes on regardless" : null);
    }

    private void Present(CliCall call, MigrationPlan plan)
    {
        if (plan.Source.State.Import is { } import)
        {
            ImportText.Print(call.Io.Out, import);
        }
        else if (!_back.Get(call.Flags))
        {
            // The report of an import has these lines, too.
            foreach (var alike in UnsupportedExtensions.In(plan.Source.State.Root).GroupBy(static use => use.Consequence))
                List(call.Io.Out, $"Needs attention: {alike.Key}:", [.. alike.Select(static use => use.Place)]);
        }

        List(call.Io.Out, "Changes:", plan.Changes, LinesOf(call));
        if (_back.Get(call.Flags))
            List(call.Io.Out, "Management tokens that stay as they are:", plan.OperatorTokens);
        else
            List(call.Io.Out, "Tokens of acl.initial_tokens that stay:", plan.Kept.ConvertAll(static token => token.Description));
    }

    /// <summary>Prints the outcome, and returns the exit code.</summary>
    private int Conclude(CliCall call, MigrationPlan plan, List<RefusedWrite> refused, List<Difference> missing)
    {
        HashSet<string> failed = [.. refused.Select(static each => each.Change.ToString())];
        List(call.Io.Out, "Refused by the target:", refused);
        List(call.Io.Out, "Not carried:", missing.FindAll(IsNotRefused));
        call.Io.Out.WriteLine($"{(_dryRun.Get(call.Flags) ? "Would migrate" : "Migrated")}: {Difference.Summary(plan.Changes.FindAll(IsNotRefused))}");
        return refused.Count + missing.Count > 0 ? ExitCode.Special : ExitCode.Success;

        bool IsNotRefused(Difference change) => failed.Count == 0 || !failed.Contains(change.ToString());
    }

    private static Progress Writing(CliCall call, MigrationPlan plan) => new(call.Io, () => $"Writing {plan.Changes.Count} changes");

    private int LinesOf(CliCall call) => _dryRun.Get(call.Flags) ? int.MaxValue : MaxLines;

    private static Task<ClusterCopy> ReadTargetAsync(CliCall call, ConsulClient writer, CancellationToken cancellation) =>
        ClusterCopy.TakeAsync(writer, "target", new ImportOptions(), call.Io.Time.GetUtcNow(), cancellation);

    private static void List(CliOutput output, string title, IReadOnlyList<object> lines, int maxLines = int.MaxValue)
    {
        if (lines.Count > 0)
            output.WriteLine(title);
        foreach (object line in lines.Take(maxLines))
            output.WriteLine(CliOutput.Plain($"  {line}"));
        if (lines.Count > maxLines)
            output.WriteLine($"  and {lines.Count - maxLines} more");
    }

    private static ConsulClient Open(ClientSettings settings) => ConsulClient.Create(settings, out ConsulClient client) is { } error ? throw new MigrationException(error) : client;

    private static void Require(string? refusal)
    {
        if (refusal is not null)
            throw new MigrationException(refusal);
    }
}
