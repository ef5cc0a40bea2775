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

    /// <summary>True if a query without a result here may have one elsewhere.</summary>
    public bool IsWorthwhile(PreparedQuery query) => Candidates(query.Service).Any(static target => target.Peer.Length == 0);

    /// <summary>Asks the datacenters of the query in turn, until one has instances. Errors count as tries.</summary>
    /// <param name="query">The query; not a template, or rendered.</param>
    /// <param name="token">The caller's token, unless the query has its own. Secret.</param>
    /// <param name="limit">Maximum number of instances; 0 or less for all.</param>
    /// <param name="consistency">Consistency of the reads in the other datacenters.</param>
    /// <param name="cancellation">Ends the search.</param>
    public async Task<QueryResult> RunAsync(PreparedQuery query, string token, int limit, ReadConsistency consistency, CancellationToken cancellation)
    {
        string used = query.Token.Length > 0 ? query.Token : token;
        byte[] request = new RemoteQuery(query.Service, isLocalToken(used) ? "" : used, limit, consistency).Encode();
        using var timer = new CancellationTokenSource(s_patience, time);
        FailoverTarget[] targets = [.. Candidates(query.Service)];
        int tries = 0;
        FailoverTarget last = new(query.Service.Peer, "");
        foreach ((string peer, string datacenter) in targets)
        {
            tries++;
            // The caller has already found nothing among the imports of this peer.
            if (peer.Length > 0)
            {
                last = new(peer, "");
                continue;
            }

            // A silent datacenter must leave time for the next one.
            using var share = new CancellationTokenSource(tries < targets.Length ? s_patience / 2 : s_patience, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, share.Token, cancellation);
            try
            {
                ReadOnlyMemory<byte> answer = await federation.AskAsync(datacenter, ServerMethod.RunQuery, request, isRead: true, TimeSpan.Zero, s_patience, either.Token).ConfigureAwait(false);
                ServiceInstance[] found = InstanceCodec.Decode(answer.Span);
                last = new("", datacenter);
                if (found.Length > 0)
                    return new QueryResult(found, tries) { Datacenter = datacenter };
            }
            catch (Exception failed) when (failed is IOException or OverloadedException or InvalidDataException or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                federation.ReportFailedQuery(query.Service.Name, datacenter, failed is OperationCanceledException ? "no answer in time" : failed.Message);
                if (timer.IsCancellationRequested)
                    break;
            }
        }

        return new QueryResult([], tries) { Datacenter = last.Datacenter, Peer = last.Peer };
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
