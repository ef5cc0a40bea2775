using System.Diagnostics;
using System.Text;
using Praetor.Transport.Compression;

namespace Praetor.Tests.Compression;

public class Lz4Tests
{
    private const string Command = "/usr/bin/lz4";

    /// <summary>They are not listed before the run: passing megabytes to the runner as text takes a minute.</summary>
    public static TheoryData<string, byte[]> Inputs()
    {
        var random = new Random(7);
        byte[] noise = new byte[200_000];
        random.NextBytes(noise);
        byte[] words = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 40_000).Select(i => $"service-{random.Next(500)} ")));
        return new TheoryData<string, byte[]>
        {
            { "empty", [] },
            { "one byte", [7] },
            { "twelve bytes", [.. Enumerable.Repeat((byte)1, 12)] },
            { "thirteen bytes", [.. Enumerable.Repeat((byte)1, 13)] },
            { "zeros", new byte[300_000] },
            { "one block exactly", new byte[64 * 1024] },
            { "noise", noise },
            { "words", words },
            { "period 3", [.. Enumerable.Range(0, 70_000).Select(i => (byte)(i % 3))] },
        };
    }

    private static byte[] Pack(byte[] input)
    {
        var packed = new MemoryStream();
        using (Stream stream = new Lz4StreamCompression().Compress(packed))
        {
            // An odd piece length, so that writes cross block boundaries everywhere.
            for (int at = 0; at < input.Length; at += 4099)
                stream.Write(input, at, Math.Min(4099, input.Length - at));
        }

        return packed.ToArray();
    }

    private static byte[] Unpack(byte[] packed)
    {
        var output = new MemoryStream();
        using Stream stream = new Lz4StreamCompression().Decompress(new MemoryStream(packed));
        stream.CopyTo(output);
        return output.ToArray();
    }

    private static byte[] Run(string arguments, byte[] input)
    {
        Assert.SkipUnless(File.Exists(Command), "lz4 is not installed");
        using var process = Process.Start(new ProcessStartInfo(Command, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        Task feed = Task.Run(() =>
        {
            process.StandardInput.BaseStream.Write(input);
            process.StandardInput.Close();
        });
        var output = new MemoryStream();
        process.StandardOutput.BaseStream.CopyTo(output);
        feed.Wait();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output.ToArray();
    }

    [Theory]
    [MemberData(nameof(Inputs), DisableDiscoveryEnumeration = true)]
    public void Compressed_data_is_restored(string name, byte[] input)
    {
        Assert.NotEmpty(name);
        Assert.Equal(input, Unpack(Pack(input)));
    }

    [Theory]
    [MemberData(nameof(Inputs), DisableDiscoveryEnumeration = true)]
    public void The_lz4_command_reads_the_frames(string name, byte[] input)
    {
        Assert.SkipUnless(File.Exists(Command), "the lz4 command is not installed");
        Assert.NotEmpty(name);
        Assert.Equal(input, Run("-d -c", Pack(input)));
    }

    [Theory]
    [MemberData(nameof(Inputs), DisableDiscoveryEnumeration = true)]
    public void Frames_of_the_lz4_command_are_read(string name, byte[] input)
    {
        Assert.SkipUnless(File.Exists(Command), "the lz4 command is not installed");
        Assert.NotEmpty(name);
        Assert.Equal(input, Unpack(Run("-z -c -B4", input)));
        Assert.Equal(input, Unpack(Run("-z -c -9 -BX", input)));
    }

    [Fact]
    public void Repetitive_text_shrinks() => Assert.True(Pack([.. Enumerable.Repeat((byte)'a', 100_000)]).Length < 1_000);

    [Fact]
    public void A_truncated_frame_is_refused()
    {
        byte[] packed = Pack(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 300).Select(i => $"{i} "))));
        for (int length = 0; length < packed.Length; length++)
            Assert.Throws<InvalidDataException>(() => Unpack(packed[..length]));
    }

    [Fact]
    public void Every_flipped_bit_is_detected()
    {
        byte[] packed = Pack(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 300).Select(i => $"{i} "))));
        for (int bit = 0; bit < packed.Length * 8; bit++)
        {
            byte[] bad = [.. packed];
            bad[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<InvalidDataException>(() => Unpack(bad));
        }
    }
}
