using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// <c>peer</c>: any read of the catalog, made on the catalog of a peer (datacenters 6.5). That has its own topics, and keeps its own rendered answers.
/// </summary>
internal sealed class ImportedQuery(BlockingQuery read, string peer) : BlockingQuery
{
    public override WatchTopic Topic => read.Topic.OfPeer(peer);

    public override string ShareKey => read.ShareKey;

    public override bool Cacheable => read.Cacheable;

    /// <summary>Returns the read for the peer that the request names; the read itself if it names none.</summary>
    public static BlockingQuery IfWanted(ApiRequest request, BlockingQuery read) => request.Query.Get("peer") is { Length: > 0 } name ? new ImportedQuery(read, name) : read;

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root)
    {
        List<WatchTopic> topics = [];
        foreach (WatchTopic local in read.FurtherTopics(root.OfPeer(peer)))
        {
            if (local.OfPeer(peer) is var topic && topic != Topic)
                topics.Add(topic);
        }

        return topics;
    }

    public override bool IsQuick(StateRoot root) => read.IsQuick(root.OfPeer(peer));

    public override long IndexOf(StateRoot root) => read.IndexOf(root.OfPeer(peer));

    /// <summary>The right to all imports replaces the rules for local names, so the read gets a state without a viewer (datacenters 6.8).</summary>
    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        StateRoot visible = root.VisibleTo(request.Caller.Authorizer);
        if (visible.Viewer?.SeesImports() != false)
            return new(root.OfPeer(peer));
        return read.Guard is null ? new(visible.OfPeer(peer)) : throw new PermissionDeniedException { Right = new AclRight(AclResource.Service, AclLevel.Write, Scope: AclScope.Any) };
    }

    public override DerivedAnswers? Shared(StateRoot root) => read.Shared(root);

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json) => read.Render(root, json);

    public override RowList? Rows(StateRoot root) => read.Rows(root);

    public override long PassBytes(StateRoot root) => read.PassBytes(root);

    public override bool MayHide(Authorizer rights) => read.MayHide(rights);

    internal override InstanceList? Instances(StateRoot root) => read.Instances(root);
}
