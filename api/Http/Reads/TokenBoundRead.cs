using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Reads;

/// <summary>A read whose wait also ends when the caller's token is deleted (acl 7).</summary>
/// <param name="read">The read.</param>
/// <param name="caller">Who waits.</param>
/// <param name="begun">The tables when the caller's rights were resolved. They are not kept.</param>
internal sealed class TokenBoundRead(WatchableQuery read, Caller caller, AclTables begun) : WatchableQuery
{
    private readonly AclToken? _token = begun.FindToken(caller.AccessorId);
    private readonly (long Policies, long Roles) _indexes = (begun.Policies.Index, begun.Roles.Index);

    /// <summary>Whether any change of the caller's rights ends the wait, not only the token's end.</summary>
    public bool FollowsRights { get; init; }

    public override WatchTopic Topic => read.Topic;

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => FollowsRights
        ? [.. read.FurtherTopics(root), WatchTopic.Named(WatchKind.Token, caller.AccessorId), WatchTopic.Table(WatchTable.AclPolicies), WatchTopic.Table(WatchTable.AclRoles)]
        : _token is null ? read.FurtherTopics(root) : [.. read.FurtherTopics(root), WatchTopic.Named(WatchKind.Token, caller.AccessorId)];

    public override object? TopicsVersion(StateRoot root) => read.TopicsVersion(root);

    public override bool IsQuick(StateRoot root) => read.IsQuick(root);

    /// <summary>Beyond every index once the wait has to end.</summary>
    public override long IndexOf(StateRoot root) => HasEnded(root.Acl) ? long.MaxValue : read.IndexOf(root);

    public override bool IsMissing(StateRoot root) => !HasEnded(root.Acl) && read.IsMissing(root);

    public override object? ContentOf(StateRoot root) => HasEnded(root.Acl) ? null : read.ContentOf(root);

    private bool HasEnded(AclTables tables)
    {
        AclToken? token = tables.FindToken(caller.AccessorId);
        return FollowsRights
            ? token?.ModifyIndex != _token?.ModifyIndex || (tables.Policies.Index, tables.Roles.Index) != _indexes
            : _token is not null && token is null;
    }
}
