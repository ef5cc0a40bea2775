using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.State;

/// <summary>How a field with a level is stored. <c>PeerName</c>, which the stored form lacks, stands in for one.</summary>
public sealed class AddedServiceFieldsTests
{
    private const string Tag = "consul-field-18";

    private static readonly AddedServiceFields s_fields = new(
    [
        new(Position: 18, Level: 10, "peer_name", typeof(string), static service => service.PeerName.Length > 0,
            static (to, service) => to.Text(service.PeerName), static (ref from, service) => service with { PeerName = from.Text() }),
    ]);

    private static readonly ServiceRecord s_plain = new() { Id = "web", Name = "web" };
    private static readonly ServiceRecord s_withField = s_plain with { PeerName = "x" };

    [Fact]
    public void A_service_without_the_field_gets_no_address() => Assert.Null(s_fields.Packed(s_plain, s_plain.TaggedAddresses));

    /// <summary>An empty value is not stored, so it would come back as any other default.</summary>
    [Fact]
    public void Every_declared_field_is_empty_by_default() =>
        Assert.DoesNotContain(ServiceRecord.AddedFields, static field => field.IsSet(new ServiceRecord()));

    [Theory]
    [InlineData("ServicePeerName == x", true)]
    [InlineData("ServicePeerName == y", false)]
    public void A_filter_finds_the_fields_of_a_part_as_if_they_were_those_of_the_row(string expression, bool matches)
    {
        var ofService = new SelectorSchema<ServiceRecord>().String("ServicePeerName", static service => service.PeerName);
        var ofRow = new SelectorSchema<ServiceRecord[]>().Include(static row => row[0], ofService);

        Assert.True(Filter.TryCompile(expression, ofRow, out Filter<ServiceRecord[]>? filter, out _));
        Assert.Equal(matches, filter.Matches([s_withField]));
    }

    [Fact]
    public void Only_a_service_with_the_field_needs_its_level() =>
        Assert.Equal((0, 10), (s_fields.LevelOf(s_plain), s_fields.LevelOf(s_withField)));

    [Fact]
    public void The_field_is_stored_as_an_address_with_its_number() =>
        Assert.Equal(KeyValuePair.Create(Tag, new ServiceAddress("AXg=", 0)), Assert.Single(s_fields.Packed(s_withField, null)!));

    [Fact]
    public void The_field_outlasts_a_release_that_does_not_know_it()
    {
        ServiceRecord stored = s_plain with { TaggedAddresses = s_fields.Packed(s_withField, null) };
        var from = new FieldReader(FieldWriter.ToBytes(to => CatalogCodec.Write(to, stored, withIndexes: false)));

        ServiceRecord passedOn = CatalogCodec.ReadService(ref from, withIndexes: false);

        Assert.Equal(s_withField, s_fields.Unpacked(passedOn));
    }

    [Fact]
    public void Other_addresses_stay()
    {
        var own = new SortedList<string, ServiceAddress> { ["wan"] = new("192.0.2.1", 80) };

        ServiceRecord read = s_fields.Unpacked(s_plain with { TaggedAddresses = s_fields.Packed(s_withField, own) });

        Assert.Equal(own, read.TaggedAddresses!);
    }

    [Theory]
    [InlineData("192.0.2.1", 0)]
    [InlineData("AXg=", 80)]
    [InlineData("BXg=", 0)]
    [InlineData("AXh4", 0)]
    [InlineData("AA==", 0)]
    [InlineData("", 0)]
    public void What_is_no_stored_value_stays_an_address(string address, int port)
    {
        ServiceRecord service = s_plain with { TaggedAddresses = new SortedList<string, ServiceAddress> { [Tag] = new(address, port) } };

        Assert.Same(service, s_fields.Unpacked(service));
    }

    [Fact]
    public void Only_the_tags_of_known_fields_are_reserved() =>
        Assert.Equal((true, false), (s_fields.IsReserved(Tag), s_fields.IsReserved("consul-field-19")));
}
