using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Datacenters;

/// <summary>
/// Runs a prepared query in other datacenters if its own has no instance (datacenters 3), and runs the queries of others. Thread-safe.
/// </summary>
/// <param name="server">This server.</param>
/// <param name="federation">The other datacenters.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
/// <param name="isLocalToken">True for a token that is only valid in this datacenter.</param>
/// <param name="random">Random numbers for the order of instances. Thread-safe.</param>
/// <param name="time">Clock.</param>
public sealed class QueryFailover(ServerRuntime server, Federation federation, ICallerResolver? callers, Func<string, bool> isLocalToken, Random random, TimeProvider time)
{
    /// <summary>Time for all datacenters together. DNS clients give up after five seconds.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <summary>Time after which the next datacenter is asked, too. Gossip needs far longer to find that one has failed.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromSeconds(1);

    /// <summary>The same for <c>dns_config.failover</c>. Some resolvers give up after one second.</summary>
    private static readonly TimeSpan s_dnsHeadStart = TimeSpan.FromMilliseconds(500);

    /// <summary>True if a query without a result here may have one elsewhere.</summary>
    public bool IsWorthwhile(PreparedQuery query) => Candidates(query.Service).Any(static target => target.Peer.Length == 0);

    /// <summary>Asks the datacenters of the query in turn, until one has instances. Errors count as tries. A slow one can still answer while the next is asked.</summary>
    /// <param name="query">The query; not a template, or rendered. One without an id stands for <c>dns_config.failover</c> (datacenters 11.2).</param>
    /// <param name="token">The caller's token, unless the query has its own. Secret.</param>
    /// <param name="limit">Maximum number of instances; 0 or less for all.</param>
    /// <param name="consistency">Consistency of the reads in the other datacenters.</param>
    /// <param name="cancellation">Ends the search.</param>
    public async Task<QueryResult> RunAsync(PreparedQuery query, string token, int limit, ReadConsistency consistency, CancellationToken cancellation)
    {
        string used = query.Token.Length > 0 ? query.Token : token;
        byte[] request = new RemoteQuery(query.Service, isLocalToken(used) ? "" : used, limit, consistency).Encode();
        using var timer = time.Deadline(s_patience);
        using var search = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        bool isOfDns = query.Id.Length == 0;
        List<FailoverTarget> targets = [.. Candidates(query.Service)];
        int planned = targets.Count;
        List<Task<QueryResult?>> tries = [];
        QueryResult? found = null;
        for (int i = 0; i < targets.Count && found is null && !search.IsCancellationRequested; i++)
        {
            Task headStart = time.Delay(isOfDns ? s_dnsHeadStart : s_headStart, search.Token);
            tries.Add(TryAsync(targets[i], i + 1, query.Service.Name, request, search.Token));
            found = await FirstFoundAsync(tries, Task.WhenAny(tries[i], headStart)).ConfigureAwait(false);
            bool hasAnswered = tries[i].IsCompleted && await tries[i].ConfigureAwait(false) is not null;
            // For DNS, only datacenters that answer count as the nearest ones.
            if (isOfDns && !hasAnswered && (i < query.Service.NearestN || i >= planned) && NearestBesides(targets) is { } spare)
                targets.Add(new FailoverTarget("", spare));
        }

        Task<QueryResult?[]> all = Task.WhenAll(tries);
        found ??= await FirstFoundAsync(tries, all).ConfigureAwait(false);
        await search.CancelAsync().ConfigureAwait(false);
        QueryResult?[] answers = await all.ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        QueryResult last = Array.FindLast(answers, static answer => answer is not null) ?? new QueryResult([], 0) { Peer = query.Service.Peer };
        return found ?? last with { Failovers = tries.Count, IsUncertain = isOfDns && timer.IsCancellationRequested };
    }

    /// <summary>Runs the query of another datacenter.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        RemoteQuery asked = RemoteQuery.Decode(request.Span);
        StateRoot root = await server.ReadAsync(asked.Consistency, cancellation).ConfigureAwait(false);
        if (callers is not null)
            root = root.VisibleTo((await callers.ResolveAsync(asked.Token, cancellation).ConfigureAwait(false)).Authorizer);
        // The place of the client and the names of its peers mean nothing here, and nothing is searched a second time.
        var query = new PreparedQuery { Service = asked.Service with { Near = "", Peer = "", FailoverTargets = null } };
        return InstanceCodec.Encode(QueryExecution.Run(root, query, new QuerySource("", null), asked.Limit, random).Instances);
    }

    /// <summary>Returns the first answer with instances; null if there is none when <paramref name="end"/> completes.</summary>
    private static async Task<QueryResult?> FirstFoundAsync(List<Task<QueryResult?>> tries, Task end)
    {
        while (true)
        {
            bool hasEnded = end.IsCompleted;
            List<Task> open = [end];
            foreach (Task<QueryResult?> each in tries)
            {
                if (!each.IsCompleted)
                    open.Add(each);
                else if (await each.ConfigureAwait(false) is { Instances.Count: > 0 } found)
                    return found;
            }

            if (hasEnded)
                return null;
            await Task.WhenAny(open).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the answer of one target; null if it gives none before the search ends.</summary>
    private async Task<QueryResult?> TryAsync(FailoverTarget target, int number, string service, byte[] request, CancellationToken search)
    {
        // The caller has already found nothing among the imports of this peer.
        if (target.Peer.Length > 0)
            return new QueryResult([], number) { Peer = target.Peer };
        long begun = time.GetTimestamp();
        try
        {
            ReadOnlyMemory<byte> answer = await federation.AskAsync(target.Datacenter, ServerMethod.RunQuery, request, isRead: true, TimeSpan.Zero, s_patience, search).ConfigureAwait(false);
            return new QueryResult(InstanceCodec.Decode(answer.Span), number) { Datacenter = target.Datacenter };
        }
        catch (Exception failed) when (failed is IOException or OverloadedException or InvalidDataException)
        {
            federation.ReportFailedQuery(service, target.Datacenter, failed.Message);
        }
        catch (OperationCanceledException)
        {
            // A datacenter that was asked just before the search ended is not at fault.
            if (time.GetElapsedTime(begun) > s_dnsHeadStart / 2)
                federation.ReportFailedQuery(service, target.Datacenter, "no answer in time");
        }

        return null;
    }

    private string? NearestBesides(List<FailoverTarget> targets) => federation.ByDistance().Skip(1).FirstOrDefault(name => !targets.Exists(target => target.Datacenter == name));

    /// <summary>The nearest datacenters, then those that the query names. Unknown ones are skipped, and do not count as tries.</summary>
    private IEnumerable<FailoverTarget> Candidates(QueriedService service)
    {
        string[] nearest = service.NearestN > 0 ? [.. federation.ByDistance().Skip(1).Take(service.NearestN)] : [];
        IEnumerable<FailoverTarget> named = service.FailoverDatacenters is { Count: > 0 } datacenters ? datacenters.Select(static name => new FailoverTarget("", name)) : service.FailoverTargets ?? [];
        return nearest.Select(static name => new FailoverTarget("", name))
            .Concat(named.Where(target => target.Peer.Length > 0 || (!nearest.Contains(target.Datacenter) && federation.Knows(target.Datacenter))));
    }
}

/// <summary>A prepared query on its way to another datacenter.</summary>
/// <param name="Service">What to find.</param>
/// <param name="Token">The token whose rights apply. Secret.</param>
/// <param name="Limit">Maximum number of instances; 0 or less for all.</param>
/// <param name="Consistency">Consistency of the read.</param>
internal sealed record RemoteQuery(QueriedService Service, string Token, int Limit, ReadConsistency Consistency)
{
    private const byte Version = 1;

    /// <summary>Encodes the query.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        writer.Byte(Version);
        new PreparedQuery { Service = Service }.Write(writer);
        writer.Text(Token);
        writer.Int(Limit);
        writer.Byte((byte)Consistency);
    });

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static RemoteQuery Decode(ReadOnlySpan<byte> request)
    {
        var reader = new FieldReader(request);
        reader.Version(Version);
        var asked = new RemoteQuery(PreparedQuery.Read(ref reader).Service, reader.Text(), reader.Int32(), (ReadConsistency)reader.Byte());
        return Enum.IsDefined(asked.Consistency) ? asked : throw new InvalidDataException("no consistency");
    }
}
