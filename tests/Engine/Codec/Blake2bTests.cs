using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Tests.Codec;

public class Blake2bTests
{
    /// <summary>Lengths around the size of a block; values from another implementation.</summary>
    [Theory]
    [InlineData(0, "0e5751c026e543b2e8ab2eb06099daa1d1e5df47778f7787faab45cdf12fe3a8")]
    [InlineData(3, "c8ed3cbe4acb99aeb94515ad89a6228f3f5d8f82dec429df135adafcea639416")]
    [InlineData(127, "59e2f1aba240f20aa591016f5ef429990bc9c2131dcd0d30f0ffd75ed18f317d")]
    [InlineData(128, "ae2aa48507885c4c950fb809b2076f959cde9f8ea6da260d9a3587df33dac450")]
    [InlineData(129, "2f64744a6de0d2c0b56e64cf6e29a5aaa255010d415d51c75ccc82f73dccd865")]
    [InlineData(256, "eae4d3a7627549b383179dc18049964f91a6fed14c9f3fb26705eda3eeda5558")]
    [InlineData(1000, "e00b0ddbf1e2cdaf5c898e1a5e8826ea3a2c339bcf2a478da2e5fca9ff126672")]
    public void Hashes_match_the_test_vectors_of_the_standard(int length, string expected) =>
        Assert.Equal(expected, Convert.ToHexStringLower(Blake2b.Hash256(Encoding.ASCII.GetBytes(new string('a', length)))));
}
