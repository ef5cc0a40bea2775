using Praetor.Core.State;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// The order of a list by <c>near</c>. Immutable.
/// </summary>
internal sealed class NearOrder(string origin)
{
    /// <summary>Memory of a row's place in an order.</summary>
    public const int RowBytes = 120;

    /// <summary>The order asked for by <c>near</c>; null if none is. <c>_agent</c> is the agent that was asked.</summary>
    public static NearOrder? Read(ApiRequest request) => request.Query.Get("near") switch
    {
        "" => null,
        "_agent" => new NearOrder(request.AgentNode),
        var node => new NearOrder(node),
    };

    /// <summary>The rows in this order.</summary>
    public IEnumerable<T> Apply<T>(StateRoot root, IEnumerable<T> rows, Func<T, string> nodeOf) =>
        root.Coordinates.FromNode(origin, rows, nodeOf);

    /// <summary>The same for a whole table that is sorted by node. It keeps only names, and reads each node's rows again.</summary>
    public IEnumerable<T> ByNode<T>(StateRoot root, IEnumerable<T> rows, Func<T, string> nodeOf, Func<string, IEnumerable<T>> rowsOf) =>
        root.Coordinates.Find(origin) is null ? rows
        : Apply(root, rows.Select(row => nodeOf(row).ToLowerInvariant()).Distinct(), static node => node).SelectMany(rowsOf);
}
