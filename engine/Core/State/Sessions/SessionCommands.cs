using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Sessions;

/// <summary>The right to create, renew and destroy a session: that of its node.</summary>
public static class SessionRight
{
    /// <summary>The right, if the caller lacks it.</summary>
    public static AclRight? Missing(Authorizer rights, SessionRecord session) => rights.Missing(new AclRight(AclResource.Session, AclLevel.Write, session.Node));
}

/// <summary>Creates a session. The indexes of the record are set when it is applied.</summary>
public sealed record CreateSession(SessionRecord Session) : IClientCommand<CreateSession>
{
    public static CommandKind Kind => CommandKind.SessionCreate;

    public static CommandTimers Timers => new("session.apply", "fsm.session", "create");

    public void Write(FieldWriter to) => Session.Write(to);

    public static CreateSession Read(ref FieldReader from) => new(SessionRecord.Read(ref from));

    /// <summary>The node counts under the name that the catalog has, whatever the case of the letters given.</summary>
    public AclRight? MissingRight(Authorizer rights, StateRoot root) =>
        SessionRight.Missing(rights, Session) ?? (root.Catalog.FindNode(Session.Node) is { } node ? SessionRight.Missing(rights, Session with { Node = node.Name }) : null);

    public CommandResult Apply(long index, StateBatch state) => state.Sessions.Create(index, Session, state.Catalog);
}

/// <summary>Ends a session, at the request of a client or because its TTL has expired.</summary>
public sealed record DestroySession(string Id) : IClientCommand<DestroySession>
{
    public static CommandKind Kind => CommandKind.SessionDestroy;

    public static CommandTimers Timers => new("session.apply", "fsm.session", "destroy");

    public void Write(FieldWriter to) => to.Text(Id);

    public static DestroySession Read(ref FieldReader from) => new(from.Text());

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => root.Sessions.Find(Id) is { } session ? SessionRight.Missing(rights, session) : null;

    public CommandResult Apply(long index, StateBatch state) => state.Sessions.Destroy(index, Id, state);
}

/// <summary>Ends lock-delays. Each key comes with the index at which its delay began.</summary>
public sealed record EndLockDelays(IReadOnlyList<(byte[] Key, long Since)> Ended) : ICommand<EndLockDelays>
{
    /// <summary>
    /// Maximum total size of several keys in one command. All keys of a large session together may exceed the limit of the log.
    /// </summary>
    private const int BytesTogether = 1024 * 1024;

    public static CommandKind Kind => CommandKind.LockDelaysEnd;

    /// <summary>Splits delays into as many commands as necessary.</summary>
    public static IEnumerable<EndLockDelays> Of(IEnumerable<(byte[] Key, long Since)> ended)
    {
        var together = new List<(byte[] Key, long Since)>();
        int bytes = 0;
        foreach ((byte[] Key, long Since) delay in ended)
        {
            if (together.Count > 0 && bytes + delay.Key.Length > BytesTogether)
            {
                yield return new EndLockDelays(together);
                together = [];
                bytes = 0;
            }

            together.Add(delay);
            bytes += delay.Key.Length;
        }

        if (together.Count > 0)
            yield return new EndLockDelays(together);
    }

    public void Write(FieldWriter to)
    {
        to.UInt((ulong)Ended.Count + 1);
        foreach ((byte[] key, long since) in Ended)
        {
            to.Bytes(key);
            to.Int(since);
        }
    }

    public static EndLockDelays Read(ref FieldReader from) =>
        new(from.List(2, static (ref from) => (from.Bytes().ToArray(), from.Int())) ?? []);

    public CommandResult Apply(long index, StateBatch state) => state.Sessions.EndDelays(index, Ended);
}
