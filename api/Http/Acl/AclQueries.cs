using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>A read of access control, at the index of its table (acl 5).</summary>
internal abstract class AclQuery<T>(Func<AclTables, AclTable<T>> table) : BlockingQuery where T : class, IAclRecord<T>
{
    public override WatchTopic Topic => WatchTopic.Table(T.Table);

    public override bool EffectiveConsistencyHeader => false;

    public override long IndexOf(StateRoot root) => table(root.Acl).Index;
}

/// <summary>A filtered list of records.</summary>
internal sealed class AclListQuery<T>(Func<AclTables, AclTable<T>> table, Func<T, bool> isWanted, Action<GoJsonWriter, T, AclTables> write) : AclQuery<T>(table)
    where T : class, IAclRecord<T>
{
    private readonly Func<AclTables, AclTable<T>> _table = table;

    public override bool MayHide(Authorizer rights) => false;

    public override RowList Rows(StateRoot root) =>
        RowList.Of(_table(root.Acl).All(), record => isWanted(record), (json, record) => write(json, record, root.Acl));
}

/// <summary>A single record.</summary>
/// <param name="table">Selects the table.</param>
/// <param name="find">Finds the record.</param>
/// <param name="missing">Returns a refusal if the record does not exist or has expired.</param>
/// <param name="write">Writes the record as JSON.</param>
internal sealed class AclItemQuery<T>(Func<AclTables, AclTable<T>> table, Func<AclTables, T?> find, Func<T?, Refusal?> missing, Action<GoJsonWriter, T, AclTables> write) : AclQuery<T>(table)
    where T : class, IAclRecord<T>
{
    public override object? ContentOf(StateRoot root) => find(root.Acl) ?? Missing;

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        T? found = find(root.Acl);
        if (missing(found) is { } refusal)
            return ReadOutcome.Refused(refusal.Status, refusal.Text);
        write(json, found!, root.Acl);
        return ReadOutcome.Found;
    }
}
