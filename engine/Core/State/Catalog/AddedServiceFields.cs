using System.Buffers.Text;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog.NamedPorts;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// Stores each field of a service that has a level as a tagged address, as part of <see cref="CatalogCodec"/>.
/// A new version of the record would not do: client agents, other datacenters and peers read it too, and no feature level covers them.
/// A release without the field passes the address on unchanged, so its copy has the same digest.
/// </summary>
internal sealed partial class AddedServiceFields(AddedField<ServiceRecord>[] fields)
{
    private const string TagPrefix = "consul-field-";

    private static readonly byte[] s_tagPrefix = Encoding.ASCII.GetBytes(TagPrefix);

    private readonly (AddedField<ServiceRecord> Field, string Tag)[] _tagged =
        Array.ConvertAll(fields, static each => (each, $"{TagPrefix}{each.Position}"));

    /// <summary>The fields that <see cref="ServiceRecord"/> declares.</summary>
    public static AddedServiceFields Declared { get; } = new(DeclaredFields());

    public IReadOnlyList<AddedField<ServiceRecord>> All { get; } = fields;

    /// <summary>False if an encoded service certainly sets no such field.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> encoded) => encoded.IndexOf(s_tagPrefix) >= 0;

    /// <summary>True for the tags that stand for fields.</summary>
    public bool IsReserved(string tag) => Array.Exists(_tagged, each => each.Tag == tag);

    /// <summary>Returns the highest level of the fields that a service sets; 0 if it sets none.</summary>
    public int LevelOf(ServiceRecord service)
    {
        int level = 0;
        foreach ((AddedField<ServiceRecord> field, _) in _tagged)
        {
            if (field.IsSet(service))
                level = Math.Max(level, field.Level);
        }

        return level;
    }

    /// <summary>Returns these addresses, with one more for each field that the service sets.</summary>
    public IReadOnlyDictionary<string, ServiceAddress>? Packed(
        ServiceRecord service, IReadOnlyDictionary<string, ServiceAddress>? addresses)
    {
        foreach ((AddedField<ServiceRecord> field, string tag) in _tagged)
        {
            if (!field.IsSet(service))
                continue;
            SortedList<string, ServiceAddress> more = PortCodec.Copy(addresses);
            more[tag] = AddressOf(field, service);
            addresses = more;
        }

        return addresses;
    }

    /// <summary>Moves the fields of a decoded service out of its tagged addresses. What is malformed stays a tagged address.</summary>
    public ServiceRecord Unpacked(ServiceRecord service)
    {
        foreach ((AddedField<ServiceRecord> field, string tag) in _tagged)
        {
            ServiceAddress? address = service.TaggedAddresses?.GetValueOrDefault(tag);
            if (address is null || With(field, address, service) is not { } read)
                continue;
            SortedList<string, ServiceAddress> rest = PortCodec.Copy(service.TaggedAddresses);
            rest.Remove(tag);
            service = read with { TaggedAddresses = rest.Count == 0 ? null : rest };
        }

        return service;
    }

    [Mapping]
    private static partial AddedField<ServiceRecord>[] DeclaredFields();

    private static ServiceAddress AddressOf(AddedField<ServiceRecord> field, ServiceRecord service) =>
        new(Convert.ToBase64String(FieldWriter.ToBytes(to => field.Write(to, service))), Port: 0);

    /// <summary>Returns the service with the value in an address; null unless that value would be stored as the same address.</summary>
    private static ServiceRecord? With(AddedField<ServiceRecord> field, ServiceAddress address, ServiceRecord service)
    {
        if (!Base64.IsValid(address.Address))
            return null;
        try
        {
            var from = new FieldReader(Convert.FromBase64String(address.Address));
            ServiceRecord read = field.Read(ref from, service);
            return field.IsSet(read) && AddressOf(field, read) == address ? read : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }
}
