using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.State;

namespace Praetor.Api.Http.Session;

/// <summary>session/info of one session, session/node of a node's, session/list of all: by id, at the index of the sessions table.</summary>
internal sealed class SessionsQuery(string? id, string? node) : BlockingQuery
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Sessions);

    public override bool EffectiveConsistencyHeader => false;

    public override long IndexOf(StateRoot root) => root.Sessions.Index;

    public override object? ContentOf(StateRoot root) => id is null && node is null ? null : Rows(root).Hash();

    public override RowList Rows(StateRoot root) => RowList.Of(
        id is null ? (node is null ? root.Sessions.All() : root.Sessions.OfNode(node)) : root.Sessions.Find(id) is { } one ? [one] : [],
        SessionJson.Write);
}
