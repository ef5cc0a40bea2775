using Praetor.Core.Acl;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>Rows that are rendered anew with each change, because there are few of them. Equal ones are not sent again.</summary>
/// <param name="watches">What wakes the stream.</param>
/// <param name="columns">Names of the columns.</param>
/// <param name="indexOf">Index of the last change.</param>
/// <param name="rows">Makes the rows.</param>
internal sealed class ListTopic(IReadOnlyList<WatchTopic> watches, string[] columns, Func<StateRoot, long> indexOf, Func<StateRoot, RecentChanges, IEnumerable<(byte[] Key, LiveRow Row)>> rows) : LiveTopic
{
    public override IReadOnlyList<WatchTopic> Watches => watches;

    public override string[] Columns => columns;

    /// <summary>A key that the caller must be allowed to read. Optional.</summary>
    public byte[]? NeededKey { get; init; }

    public override AclRight? Missing(Authorizer rights) => NeededKey is null ? null : rights.MissingKey(AclLevel.Read, NeededKey);

    public override long IndexOf(StateRoot root) => indexOf(root);

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes) =>
        ReplaceAll(before, rows(root, changes));
}
