using System.Text;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog.Selecting;

/// <summary>The tables of the catalog.</summary>
public enum RowKind : byte
{
    /// <summary>A <see cref="NodeRecord"/>.</summary>
    Node,

    /// <summary>A <see cref="ServiceRecord"/>.</summary>
    Service,

    /// <summary>A <see cref="CheckRecord"/>.</summary>
    Check,
}

/// <summary>What stays in memory of a row that was looked at.</summary>
internal enum RowKeeping : byte
{
    Nothing,

    /// <summary>Its record, if it is decoded.</summary>
    Record,

    /// <summary>Also its bytes.</summary>
    Bytes,
}

/// <summary>
/// A node, service or check that is not known to be wanted yet. It is read at most once, and decoded only on demand. It pins its catalog.
/// Not thread-safe.
/// </summary>
public class LazyRow
{
    private readonly long _version;

    /// <summary>Null, the stored row, or its record.</summary>
    private object? _form;

    internal LazyRow(CatalogTables catalog, RowKind kind, long version, RowKeeping keeping, object? record = null) =>
        (Catalog, Kind, _version, Keeping, _form) = (catalog, kind, version, keeping, record);

    /// <summary>The name of its node, as this row spells it.</summary>
    public string NodeName => Form switch
    {
        NodeRecord node => node.Name,
        ServiceRecord service => service.Node,
        CheckRecord check => check.Node,
        _ when Kind == RowKind.Node => TextOf(new NodeRow(Bytes).Name),
        _ => TextOf(Kind == RowKind.Service ? new ServiceRow(Bytes).Node : new CheckRow(Bytes).Node),
    };

    /// <summary>The id of a service, or of a check's service.</summary>
    public string ServiceId => Form switch
    {
        ServiceRecord service => service.Id,
        CheckRecord check => check.ServiceId,
        _ => TextOf(Kind == RowKind.Service ? new ServiceRow(Bytes).Id : new CheckRow(Bytes).ServiceId),
    };

    /// <summary>What lists of services show of a service.</summary>
    public ServiceVariant Variant => Form is ServiceRecord service ? ServiceVariant.Of(service) : ServiceVariant.Of(new ServiceRow(Bytes));

    /// <summary>The name of a service, or of a check's service.</summary>
    internal string ServiceName => Form switch
    {
        ServiceRecord service => service.Name,
        CheckRecord check => check.ServiceName,
        _ => TextOf(Kind == RowKind.Service ? new ServiceRow(Bytes).Name : new CheckRow(Bytes).ServiceName),
    };

    /// <summary>The status of a check.</summary>
    internal string Status => Form is CheckRecord check ? check.Status
        : new CheckRow(Bytes).Status is var text && text.SequenceEqual("passing"u8) ? CheckStatus.Passing : TextOf(text);

    /// <summary>True for a check that means maintenance.</summary>
    internal bool IsMaintenance =>
        Form is CheckRecord check ? check.IsMaintenance : CheckRecord.IsIdOfMaintenance(new CheckRow(Bytes).CheckId);

    /// <summary>True for a service and its checks.</summary>
    internal bool IsOfInstance => Kind != RowKind.Check ? Kind == RowKind.Service
        : Form is CheckRecord check ? check.ServiceId.Length > 0 : !new CheckRow(Bytes).ServiceId.IsEmpty;

    /// <summary>The record if that is at hand, otherwise the stored row.</summary>
    internal object Form => _form ??= Catalog.Rows.Peek(_version, Keeping == RowKeeping.Bytes);

    /// <summary>The stored record. Only while <see cref="Form"/> is no record.</summary>
    internal ReadOnlySpan<byte> Bytes => RowCodec.RecordOf((byte[])Form, out _);

    /// <summary>The row of its node, if the list provides it.</summary>
    internal virtual LazyRow? Node => null;

    private protected CatalogTables Catalog { get; }

    private protected RowKeeping Keeping { get; }

    private RowKind Kind { get; }

    /// <summary>Returns its record.</summary>
    public T Decode<T>() where T : class
    {
        bool keep = Keeping != RowKeeping.Nothing;
        _form = _form is byte[] row ? ((HeapRows)Catalog.Rows).Decode(_version, row, keep) : _form ?? Catalog.Rows.Read(_version, keep);
        return (T)_form;
    }

    /// <summary>True if the caller may read it. Otherwise its <see cref="Visibility"/> notes that a row is hidden.</summary>
    internal bool IsVisible() =>
        Catalog.Viewer is not { } viewer
        || ((viewer.Rights.NodeReadAll || viewer.SeesNode(NodeName)) && (!IsOfInstance || viewer.SeesName(ServiceName)));

    /// <summary>Returns the services or checks that an answer shows with it.</summary>
    internal virtual IEnumerable<LazyRow> Below(RowKind kind) => [];

    /// <summary>Returns the same stored row, without what was read of it.</summary>
    internal LazyRow Unread()
    {
        var copy = (LazyRow)MemberwiseClone();
        copy._form = null;
        return copy;
    }

    private static string TextOf(ReadOnlySpan<byte> text) => Encoding.UTF8.GetString(text);
}
