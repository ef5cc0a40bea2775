using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Migration;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>migrate (cli 12.1).</summary>
internal sealed class MigrateCommand : ClientCommand
{
    /// <summary>Changes that a run lists. A dry run lists all.</summary>
    private const int MaxLines = 20;

    private readonly SourceFlags _source = new();
    private readonly BoolFlag _back;
    private readonly BoolFlag _dryRun;
    private readonly BoolFlag _force;
    private readonly BoolFlag _whole;

    /// <summary>The token at the target. A restore may replace it.</summary>
    private string? _token;

    /// <summary>Declares the flags.</summary>
    public MigrateCommand() : base(ClientFlagGroups.Server)
    {
        foreach (CliFlag flag in _source.All)
            Declare(flag);
        _back = Declare(new BoolFlag("back", "Carries changes back to the old cluster, with requests that Consul understands."));
        _dryRun = Declare(new BoolFlag("dry-run", "Lists all changes and writes nothing."));
        _force = Declare(new BoolFlag("force", "Overwrites and deletes data that the target has of its own."));
        _whole = Declare(new BoolFlag("whole", "Restores the whole state, as the first run does. Changed objects then keep the indexes of the source."));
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
            Require(_back.Get(call.Flags) && _whole.Get(call.Flags) ? "-back cannot be combined with -whole" : null);
            Require(_source.Resolve(call, out ClientSettings old));
            Require(Client.Resolve(call, withToken: true, out ClientSettings to));
            _token = to.Token;
            using ConsulClient reader = Open(old with { Datacenter = to.Datacenter }), writer = Open(to with { TokenSource = () => _token ?? "" });
            DateTimeOffset now = call.Io.Time.GetUtcNow();
            using ClusterCopy source = await ClusterCopy.TakeAsync(reader, "source", new ImportOptions { AgentsDueBy = now + AwaitedAgents.Patience }, now, cancellation).ConfigureAwait(false);
            return await CarryAsync(call, source, old.Token, writer, cancellation).ConfigureAwait(false);
        }
        catch (MigrationException ended)
        {
            return call.Io.Fail($"Error migrating: {GoQuote.Printable(ended.Message)}");
        }
    }

    private async Task<int> CarryAsync(CliCall call, ClusterCopy source, string? sourceToken, ConsulClient writer, CancellationToken cancellation)
    {
        (CliOutput output, bool isBack, bool isDry) = (call.Io.Out, _back.Get(call.Flags), _dryRun.Get(call.Flags));
        using ClusterCopy target = await ReadTargetAsync().ConfigureAwait(false);
        var plan = new MigrationPlan(source, target, isBack, _token);
        string? reasonToRestore = _whole.Get(call.Flags) ? "-whole is given" : plan.ReasonToRestore();
        Present(call, plan, source.State.Import, reasonToRestore);
        List<RefusedWrite> refused = [];
        List<Difference> missing = plan.NotCarried;
        if (!isDry)
        {
            if (reasonToRestore is null)
                refused = await new ApiWrites(writer).WriteAsync(plan.Changes, cancellation).ConfigureAwait(false);
            else
                await RestoreAsync(output, source, sourceToken, writer, cancellation).ConfigureAwait(false);

            // A refused key may have been written by a client. A new mark would let the next run overwrite it.
            if (!refused.Exists(static each => each.Change.Kind == ObjectKind.Key))
            {
                ApiAnswer marked = await writer.PutAsync(new ApiQuery($"/v1/kv/{MigrationMark.Key}"), MigrationMark.Encode(source, isBack), cancellation).ConfigureAwait(false);
                Require(marked.Error is { } error ? $"the changes are written, but the key {MigrationMark.Key} is not: {error}" : null);
            }

            // Consul may accept an object and drop the fields that its version lacks.
            if (isBack && plan.Changes.Count > 0)
            {
                using ClusterCopy result = await ReadTargetAsync().ConfigureAwait(false);
                missing = [.. missing, .. new MigrationPlan(source, result, isBack, _token).Changes];
            }
        }

        HashSet<string> failed = [.. refused.Select(static each => each.Change.ToString())];
        List(output, "Refused by the target:", refused);
        List(output, "Not carried:", missing.FindAll(IsNotRefused));
        output.WriteLine($"{(isDry ? "Would migrate" : "Migrated")}: {Difference.Summary(plan.Changes.FindAll(IsNotRefused))}");
        return refused.Count + missing.Count > 0 ? ExitCode.Special : ExitCode.Success;

        bool IsNotRefused(Difference change) => !failed.Contains(change.ToString());

        Task<ClusterCopy> ReadTargetAsync() => ClusterCopy.TakeAsync(writer, "target", new ImportOptions(), call.Io.Time.GetUtcNow(), cancellation);
    }

    /// <summary>Prints a plan, and ends the run if it is not safe.</summary>
    private void Present(CliCall call, MigrationPlan plan, ImportReport? import, string? reasonToRestore)
    {
        (CliOutput output, int maxLines) = (call.Io.Out, _dryRun.Get(call.Flags) ? int.MaxValue : MaxLines);
        Require(plan.Refusal());
        List(output, "Written at the target, and not by migrate:", plan.Conflicts, maxLines);
        Require(!_force.Get(call.Flags) && plan.Risk() is { } risk ? $"{risk}. Nothing is changed; -force goes on regardless" : null);
        if (import is not null)
        {
            using var report = JsonDocument.Parse(CompactJson.BytesOf(import.Write));
            ImportText.Print(output, report.RootElement);
        }

        List(output, "Changes:", plan.Changes, maxLines);
        if (reasonToRestore is null)
            List(output, "Management tokens that stay as they are:", plan.OperatorTokens);
        else
            output.WriteLine($"The whole state is restored, because {reasonToRestore}");
    }

    private async Task RestoreAsync(CliOutput output, ClusterCopy source, string? sourceToken, ConsulClient writer, CancellationToken cancellation)
    {
        source.Archive.Position = 0;
        Require((await writer.UploadAsync(new ApiQuery("/v1/snapshot"), source.Archive, cancellation).ConfigureAwait(false)).Error);
        if (source.State.HasAccessControl && source.State.Root.Acl.FindSecret(_token ?? "") is null)
        {
            _token = sourceToken;
            output.WriteLine("The target now has the tokens of the source. Use those from here on");
        }
    }

    private static void List(CliOutput output, string title, IReadOnlyList<object> lines, int maxLines = int.MaxValue)
    {
        if (lines.Count > 0)
            output.WriteLine(title);
        foreach (object line in lines.Take(maxLines))
            output.WriteLine($"  {line}");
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
