using Praetor.Core.Codec;
using Praetor.Core.State.Replication;
using Praetor.Runtime.Datacenters.Keys;
using Praetor.Runtime.Mesh;

namespace Praetor.Tests.Shapes;

/// <summary>Datacenters of different releases exchange these bytes. The oldest leave out the last field.</summary>
public sealed class FederationRequestTests
{
    [Theory]
    [InlineData(null)]
    [InlineData(7L)]
    public void A_request_for_keys_keeps_its_bytes(long? index)
    {
        var position = new KeyPosition("cluster", "restore", index, 9, [1, 2]);
        byte[] bytes = FieldWriter.ToBytes(to =>
        {
            to.Byte(1);
            to.Text("prefix");
            to.Text("token");
            position.Write(to);
            to.Bool(true);
            to.Bool(true);
        });

        Assert.Equal(bytes, new KeyRequest("prefix", "token", position, MayWait: true).Encode());
        Assert.Equal(bytes, KeyRequest.Decode(bytes).Encode());
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData("root", 0)]
    public void A_request_to_the_primary_authority_keeps_its_bytes(string? root, int leftOut)
    {
        byte[] bytes = FieldWriter.ToBytes(to =>
        {
            to.Byte(1);
            to.Text("token");
            to.Int(7);
            to.Int(TimeSpan.TicksPerMinute);
            to.Bytes([1, 2]);
            to.OptionalText(root);
        });

        Assert.Equal(bytes, new AuthorityRequest("token", 7, TimeSpan.FromMinutes(1), [1, 2], root).Encode());
        Assert.Equal(bytes, AuthorityRequest.Decode(bytes.AsSpan(..^leftOut)).Encode());
    }
}
