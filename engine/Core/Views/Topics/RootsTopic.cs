using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;

namespace Praetor.Core.Views.Topics;

/// <summary>The root certificates of the mesh, which anybody may read. Its name is empty. Its one row has no key and no settings.</summary>
internal sealed class RootsTopic : TableTopic
{
    public static readonly RootsTopic Instance = new();

    public override Authorizer? RightsFor(string name, ViewRights rights) => name.Length == 0 ? Authorizer.Everything : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        if (!ReferenceEquals(before.CertificateAuthority, after.CertificateAuthority))
            changed.AddRows("", null);
    }

    public override ViewHead HeadOf(StateRoot root, string name) => new(root.CertificateAuthority.RootsIndex);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows) =>
        rows.Add("", new Trust(root.CertificateAuthority.ClusterId, root.CertificateAuthority.Roots));

    public override bool IsSame(object before, object after) =>
        (before, after) is (Trust one, Trust other) && one.ClusterId == other.ClusterId && one.Roots.SequenceEqual(other.Roots);

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        var trust = (Trust)row;
        writer.Text(trust.ClusterId);
        writer.List(trust.Roots, static (to, root) => root.Write(to));
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) =>
        new Trust(reader.Text(), reader.List(AuthorityRoot.MinBytes, AuthorityRoot.Read) ?? []);

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows)
    {
        var authority = new CertificateAuthority { RootsIndex = head.Index };
        foreach ((_, object row) in rows)
            authority = authority with { ClusterId = ((Trust)row).ClusterId, Roots = ((Trust)row).Roots };
        return StateRoot.Empty with { CertificateAuthority = authority };
    }

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [WatchTopic.Table(WatchTable.CertificateAuthority)];

    private sealed record Trust(string ClusterId, IReadOnlyList<AuthorityRoot> Roots);
}
