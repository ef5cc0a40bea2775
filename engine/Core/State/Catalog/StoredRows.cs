using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// Reads single fields from bytes that begin with a stored node, and allocates nothing. Each property skips the fields before its own.
/// A text is its UTF-8; a list, map or inner record is its stored bytes, which <see cref="FieldReader"/> reads. <c>HasX</c> tells whether
/// an inner record is there. <c>ContentLength</c> ends before the indexes, and <c>Length</c> behind them. Malformed bytes up to the
/// field that is read throw an <see cref="InvalidDataException"/>.
/// </summary>
[RowOf(typeof(NodeRecord))]
public readonly ref partial struct NodeRow;

/// <summary>The same as <see cref="NodeRow"/> for a service. Its tagged addresses include those that stand for named ports.</summary>
[RowOf(typeof(ServiceRecord))]
public readonly ref partial struct ServiceRow;

/// <summary>The same as <see cref="NodeRow"/> for a check.</summary>
[RowOf(typeof(CheckRecord))]
public readonly ref partial struct CheckRow;

/// <summary>The same for the proxy block of a service, behind the byte that says that it is there.</summary>
[RowOf(typeof(ServiceProxy))]
public readonly ref partial struct ProxyRow;
