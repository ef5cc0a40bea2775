using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Support;

namespace Praetor.Tests.Shapes;

public class StoredRowTests
{
    private const int Seeds = 64;

    [Fact]
    public void A_node_row_has_the_fields_of_its_record()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            NodeRecord node = RandomRecords.Of<NodeRecord>(seed);
            var row = new NodeRow([.. FieldWriter.ToBytes(to => CatalogCodec.Write(to, node, withIndexes: true)), 0xff]);
            Assert.Equal((node.Id, node.Name, node.Address), (Text(row.Id), Text(row.Name), Text(row.Address)));
            Assert.Equal(FieldWriter.ToBytes(to => to.TextMap(node.Meta)), row.Meta.ToArray());
            Assert.Equal(node.Locality is not null, row.HasLocality);
            Assert.Equal((node.CreateIndex, node.ModifyIndex), (row.CreateIndex, row.ModifyIndex));
            Assert.Equal(FieldWriter.ToBytes(to => CatalogCodec.Write(to, node, withIndexes: false)).Length, row.ContentLength);
            Assert.Equal(FieldWriter.ToBytes(to => CatalogCodec.Write(to, node, withIndexes: true)).Length, row.Length);
        }
    }

    [Fact]
    public void A_service_row_has_the_fields_of_its_record()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            ServiceRecord service = RandomRecords.Of<ServiceRecord>(seed);
            var row = new ServiceRow(Stored(service));
            Assert.Equal((service.Node, service.Kind, service.Id), (Text(row.Node), Text(row.Kind), Text(row.Id)));
            Assert.Equal((service.Name, service.Address, service.Port), (Text(row.Name), Text(row.Address), row.Port));
            Assert.Equal(FieldWriter.ToBytes(to => to.TextList(service.Tags)), row.Tags.ToArray());
            Assert.Equal((service.Proxy is not null, service.ConnectNative), (row.HasProxy, row.ConnectNative));
            Assert.Equal((service.CreateIndex, service.ModifyIndex), (row.CreateIndex, row.ModifyIndex));
            Assert.Equal(FieldWriter.ToBytes(to => CatalogCodec.Write(to, service, withIndexes: false)).Length, row.ContentLength);
        }
    }

    [Fact]
    public void A_check_row_has_the_fields_of_its_record()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            CheckRecord check = RandomRecords.Of<CheckRecord>(seed);
            var row = new CheckRow(FieldWriter.ToBytes(to => CatalogCodec.Write(to, check, withIndexes: true)));
            Assert.Equal((check.Node, check.CheckId, check.Name), (Text(row.Node), Text(row.CheckId), Text(row.Name)));
            Assert.Equal((check.Status, check.Type), (Text(row.Status), Text(row.Type)));
            Assert.Equal((check.ServiceId, check.ServiceName), (Text(row.ServiceId), Text(row.ServiceName)));
            Assert.Equal((check.Definition is not null, check.ModifyIndex), (row.HasDefinition, row.ModifyIndex));
            Assert.Equal(FieldWriter.ToBytes(to => CatalogCodec.Write(to, check, withIndexes: false)).Length, row.ContentLength);
        }
    }

    [Fact]
    public void A_row_that_is_cut_short_or_of_another_version_is_refused()
    {
        byte[] bytes = Stored(RandomRecords.Of<ServiceRecord>(0));
        for (int length = 0; length < bytes.Length; length++)
            Assert.Throws<InvalidDataException>(() => new ServiceRow(bytes.AsSpan(0, length)).Length);
        bytes[0] = 2;
        Assert.Throws<InvalidDataException>(() => new ServiceRow(bytes).Node.Length);
    }

    [Fact]
    public void Reading_the_last_field_of_a_row_allocates_nothing()
    {
        byte[] bytes = Stored(RandomRecords.Of<ServiceRecord>(0));
        Assert.Equal(0, AllocatedBytes.InSteadyState(() => _ = new ServiceRow(bytes).ModifyIndex));
    }

    [Theory]
    [InlineData(CheckStatus.Passing)]
    [InlineData(CheckStatus.Warning)]
    [InlineData(CheckStatus.Critical)]
    [InlineData("")]
    public void Decoded_checks_share_a_usual_status(string status)
    {
        var check = new CheckRecord { Status = status };
        var reader = new FieldReader(FieldWriter.ToBytes(to => CatalogCodec.Write(to, check, withIndexes: true)));
        Assert.Same(string.Intern(status), CatalogCodec.ReadCheck(ref reader, withIndexes: true).Status);
    }

    [Fact]
    public void Decoded_services_share_the_default_weights()
    {
        var reader = new FieldReader(Stored(new ServiceRecord { Weights = new ServiceWeights(1, 1) }));
        Assert.Same(ServiceWeights.Default, CatalogCodec.ReadService(ref reader, withIndexes: true).Weights);
    }

    private static byte[] Stored(ServiceRecord service) => FieldWriter.ToBytes(to => CatalogCodec.Write(to, service, withIndexes: true));

    private static string Text(ReadOnlySpan<byte> text) => Encoding.UTF8.GetString(text);
}
