using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>The instances of a service that are alike in all that lists of services show. Most services have one variant.</summary>
/// <param name="Name">The name, as these instances spell it.</param>
/// <param name="Kind">Their kind.</param>
/// <param name="ConnectNative">True if they are native to the mesh.</param>
/// <param name="Tags">Their tags.</param>
/// <param name="Count">How many they are.</param>
public sealed record ServiceVariant(string Name, string Kind, bool ConnectNative, string[] Tags, int Count)
{
    /// <summary>The variant of a single instance.</summary>
    public static ServiceVariant Of(ServiceRecord service) => new(service.Name, service.Kind, service.ConnectNative, service.Tags ?? [], 1);

    /// <summary>The same from stored bytes.</summary>
    internal static ServiceVariant Of(ServiceRow service) => new(
        Encoding.UTF8.GetString(service.Name),
        Encoding.UTF8.GetString(service.Kind),
        service.ConnectNative,
        new FieldReader(service.Tags).TextList() ?? [],
        Count: 1);

    internal bool Describes(ServiceRecord service) =>
        Name == service.Name && Kind == service.Kind && ConnectNative == service.ConnectNative && Tags.AsSpan().SequenceEqual(service.Tags);

    /// <summary>Writes what follows <see cref="CatalogKey.Below(string)"/> of the name in the key of a variant.</summary>
    internal static void Write(FieldWriter to, ServiceRecord service)
    {
        to.Text(service.Name);
        to.Text(service.Kind);
        to.Bool(service.ConnectNative);
        to.TextList(service.Tags ?? []);
    }

    /// <summary>The same from stored bytes.</summary>
    internal static void Write(FieldWriter to, ServiceRow service)
    {
        to.Bytes(service.Name);
        to.Bytes(service.Kind);
        to.Bool(service.ConnectNative);
        if (service.Tags is [0])
            to.TextList([]);
        else
            to.Raw(service.Tags);
    }

    internal static ServiceVariant Read(ReadOnlySpan<byte> key, long count)
    {
        var from = new FieldReader(key[CatalogKey.FirstOf(key).Length..]);
        return new ServiceVariant(from.Text(), from.Text(), from.Bool(), from.TextList() ?? [], (int)count);
    }
}
