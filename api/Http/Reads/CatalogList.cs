using Praetor.Core.Acl;

namespace Praetor.Api.Http.Reads;

/// <summary>A read whose rows are nodes, instances or checks.</summary>
internal abstract class CatalogList : BlockingQuery
{
    public sealed override bool MayHide(Authorizer rights) => !rights.CatalogReadAll;
}
