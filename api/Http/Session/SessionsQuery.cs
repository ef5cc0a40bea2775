using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Sessions;

namespace Praetor.Api.Http.Session;

/// <summary>session/info of one session, session/node of a node's, session/list of all: by id, at the index of the sessions table.</summary>
internal sealed class SessionsQuery(string? id, string? node) : BlockingQuery
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Sessions);

    public override bool EffectiveConsistencyHeader => false;

    public override bool KeepsRights => true;

    public override long IndexOf(StateRoot root) => root.Sessions.Index;

    public override object? ContentOf(StateRoot root) => id is null && node is null ? null : HashOfBody(root);

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.BeginArray();
        if (id is null)
        {
            foreach (SessionRecord session in node is null ? root.Sessions.All() : root.Sessions.OfNode(node))
                SessionJson.Write(json, session);
        }
        else if (root.Sessions.Find(id) is { } session)
        {
            SessionJson.Write(json, session);
        }

        json.EndArray();
        return ReadOutcome.Found;
    }
}
