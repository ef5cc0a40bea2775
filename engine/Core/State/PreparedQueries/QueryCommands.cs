using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>Creates a prepared query, or updates an existing one. The indexes of the record are set when it is applied.</summary>
public sealed partial record SetQuery([Field(2)] PreparedQuery Query, [Field(1)] bool MustExist) : IClientCommand<SetQuery>
{
    public static CommandKind Kind => CommandKind.QuerySet;

    public static CommandTimers Timers => new("prepared-query.apply", "fsm.prepared-query", "create");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetQuery Read(ref FieldReader from);

    /// <summary>Both the new and the old name count. A query without a name needs no right.</summary>
    public AclRight? MissingRight(Authorizer rights, StateRoot root) =>
        QueryRight.Missing(rights, Query) ?? (root.Queries.Find(Query.Id) is { } before ? QueryRight.Missing(rights, before) : null);

    public CommandResult Apply(long index, StateBatch state) => state.Queries.Set(index, Query, MustExist, state.Sessions);
}

/// <summary>Deletes a prepared query.</summary>
public sealed record DeleteQuery(string Id) : IClientCommand<DeleteQuery>
{
    public static CommandKind Kind => CommandKind.QueryDelete;

    public static CommandTimers Timers => new("prepared-query.apply", "fsm.prepared-query", "delete");

    public void Write(FieldWriter to) => to.Text(Id);

    public static DeleteQuery Read(ref FieldReader from) => new(from.Text());

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => root.Queries.Find(Id) is { } query ? QueryRight.Missing(rights, query) : null;

    public CommandResult Apply(long index, StateBatch state) => state.Queries.Delete(index, Id);
}

file static class QueryRight
{
    public static AclRight? Missing(Authorizer rights, PreparedQuery query) =>
        query.IsUnnamed ? null : rights.Missing(new AclRight(AclResource.Query, AclLevel.Write, query.Name));
}
