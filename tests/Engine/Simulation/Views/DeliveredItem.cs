using Praetor.Core.Codec;
using Praetor.Core.Views;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What the bytes of a delivery say about one view.</summary>
/// <param name="View">Number of the view.</param>
/// <param name="Kind">The kind of item.</param>
/// <param name="Bytes">Its place in the delivery.</param>
/// <param name="Rows">Its rows, without removals.</param>
internal sealed record DeliveredItem(int View, DeliveryItem Kind, Range Bytes, Dictionary<string, byte[]> Rows)
{
    /// <summary>Reads a delivery to its last byte.</summary>
    public static List<DeliveredItem> AllOf(byte[] delivery, out Delivery start)
    {
        var reader = new FieldReader(delivery);
        start = Delivery.Read(ref reader);
        var items = new List<DeliveredItem>();
        while (!reader.AtEnd)
        {
            int left = reader.Rest.Length;
            (int view, DeliveryItem kind) = (reader.Int32(), (DeliveryItem)reader.Byte());
            Dictionary<string, byte[]> rows = [];
            if (kind == DeliveryItem.End)
                reader.Byte();
            else
                ReadRows(ref reader, kind, rows);
            items.Add(new DeliveredItem(view, kind, ^left..^reader.Rest.Length, rows));
        }

        return items;
    }

    private static void ReadRows(ref FieldReader reader, DeliveryItem kind, Dictionary<string, byte[]> rows)
    {
        if (kind is DeliveryItem.Snapshot or DeliveryItem.Outline)
        {
            reader.Bytes();
            reader.List(1, static (ref from) => from.Int32());
        }

        ViewHead.Read(ref reader);
        for (int count = reader.Int32(); count > 0; count--)
        {
            string key = reader.Text();
            if (reader.Bytes() is { IsEmpty: false } value)
                rows.Add(key, value.ToArray());
        }
    }
}
