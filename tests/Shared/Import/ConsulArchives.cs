using System.Collections;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Runtime.Archives;
using Praetor.Tests.Support;

namespace Praetor.Tests.Import;

/// <summary>The fixtures, and archives written as the reference describes them, for what no fixture has.</summary>
internal static class ConsulArchives
{
    /// <summary>A few minutes after the fixtures were saved.</summary>
    public static readonly DateTimeOffset Then = new(2026, 12, 17, 17, 0, 0, TimeSpan.Zero);

    public static string PathOf(string file) => Path.Combine(Repository.Top(), "tests", "Reference", "consul-snapshots", file);

    public static byte[] Fixture(string name) => File.ReadAllBytes(PathOf($"{name}.snap"));

    /// <summary>The records of small.snap.</summary>
    public static List<byte[]> FixtureRecords()
    {
        var records = new RecordScanner(ArchiveReader.OpenState(new MemoryStream(Fixture("small"))));
        List<byte[]> all = [];
        for (records.ReadHeader(); records.Next();)
            all.Add([(byte)records.Type, .. records.Value]);
        return all;
    }

    public static ArchiveState Read(byte[] archive, ImportOptions? options = null) => ArchiveState.Read(new MemoryStream(archive), options ?? new ImportOptions(), Then);

    public static byte[] Record(int type, object value) => [(byte)type, .. Pack(value)];

    /// <summary>Faster than <see cref="Record"/> for a large value.</summary>
    public static byte[] Key(string name, byte[] value) => [2, 0x82, .. Pack("Key"), .. Pack(name), .. Pack("Value"), .. Pack(value)];

    public static byte[] Entry(string kind, object entry) => Record(22, Pack(kind).Concat(Pack(new { Entry = entry })).ToArray());

    public static byte[] Archive(params IEnumerable<byte[]> records) => Tar(Files(records));

    public static TarEntry[] Files(params IEnumerable<byte[]> records)
    {
        var state = new MemoryStream();
        foreach (byte[] record in records.Prepend(Pack(new { LastIndex = 9 })))
            state.Write(record);
        byte[] meta = Encoding.ASCII.GetBytes($$"""{"Version":1,"ID":"2-9-1","Index":9,"Term":2,"Size":{{state.Length}}}""");
        string sums = $"{Convert.ToHexStringLower(SHA256.HashData(meta))}  meta.json\n{Convert.ToHexStringLower(SHA256.HashData(state.ToArray()))}  state.bin\n";
        return [Of("meta.json", meta), Of("state.bin", state.ToArray()), Of("SHA256SUMS", Encoding.ASCII.GetBytes(sums))];

        static TarEntry Of(string name, byte[] content) => new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) };
    }

    public static byte[] Tar(TarEntry[] files)
    {
        var output = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(output, CompressionLevel.Optimal)))
            Array.ForEach(files, tar.WriteEntry);
        return output.ToArray();
    }

    /// <summary>A protobuf message of numbers, texts and inner messages.</summary>
    public static byte[] Proto(params (uint Number, object Value)[] fields) => FieldWriter.ToBytes(to =>
    {
        foreach ((uint number, object value) in fields)
        {
            to.UInt((number << 3) | (value is int ? 0u : 2u));
            if (value is int small)
                to.UInt((ulong)small);
            else
                to.Bytes(value as byte[] ?? Encoding.UTF8.GetBytes((string)value));
        }
    });

    /// <summary>MessagePack. The properties of an object are the keys of a map.</summary>
    public static byte[] Pack(object? value) => value switch
    {
        null => [0xc0],
        bool flag => [(byte)(flag ? 0xc3 : 0xc2)],
        int number => Head(0xd2, number),
        long number => [0xd3, .. Enumerable.Reverse(BitConverter.GetBytes(number))],
        float number => Head(0xca, BitConverter.SingleToInt32Bits(number)),
        string text => Pack(Encoding.UTF8.GetBytes(text)),
        byte[] bytes => [.. bytes.Length < 32 ? [(byte)(0xa0 + bytes.Length)] : Head(0xdb, bytes.Length), .. bytes],
        Dictionary<string, object> map => [(byte)(0x80 + map.Count), .. map.SelectMany(each => Pack(each.Key).Concat(Pack(each.Value)))],
        ICollection items => [.. Head(0xdd, items.Count), .. items.Cast<object>().SelectMany(Pack)],
        _ => [(byte)(0x80 + value.GetType().GetProperties().Length), .. value.GetType().GetProperties().SelectMany(each => Pack(each.Name).Concat(Pack(each.GetValue(value))))],
    };

    private static byte[] Head(byte first, int number) => [first, .. Enumerable.Reverse(BitConverter.GetBytes(number))];
}
