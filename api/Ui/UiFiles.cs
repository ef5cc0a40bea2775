using System.IO.Compression;
using System.Reflection;
using System.Security.Cryptography;

namespace Praetor.Api.Ui;

/// <summary>The files of the web UI: the embedded ones, or those of a directory. Thread-safe.</summary>
internal interface IUiFiles
{
    /// <summary>Changes with any file. Part of the addresses, so that browsers may keep the files for ever; empty if they may not.</summary>
    string Build { get; }

    /// <summary>Returns a file, compressed with gzip or not; null if there is none of this name.</summary>
    ValueTask<UiFile?> FindAsync(string name, CancellationToken cancellation);
}

/// <summary>One file of the web UI.</summary>
internal readonly record struct UiFile(ReadOnlyMemory<byte> Content, bool IsCompressed)
{
    /// <summary>The content without compression.</summary>
    public byte[] Unpack()
    {
        if (!IsCompressed)
            return Content.ToArray();
        using var unpacked = new MemoryStream();
        using (var content = new GZipStream(new ReadOnlyMemoryStream(Content), CompressionMode.Decompress))
            content.CopyTo(unpacked);
        return unpacked.ToArray();
    }
}

/// <summary>The files that are part of the program, compressed by <c>Ui.targets</c>.</summary>
internal sealed class EmbeddedUi : IUiFiles
{
    private const string Prefix = "ui/";
    private const int BuildChars = 8;

    private readonly Lazy<Contents> _contents = new(Read);

    /// <summary>The files are read at their first use: most agents never serve the UI.</summary>
    public static EmbeddedUi Instance { get; } = new();

    /// <summary>Names of all files.</summary>
    public IReadOnlyCollection<string> Names => _contents.Value.Files.Keys;

    public string Build => _contents.Value.Build;

    public ValueTask<UiFile?> FindAsync(string name, CancellationToken cancellation) =>
        new(_contents.Value.Files.TryGetValue(name, out UiFile file) ? file : null);

    private static Contents Read()
    {
        var files = new Dictionary<string, UiFile>(StringComparer.Ordinal);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Assembly program = typeof(EmbeddedUi).Assembly;
        IEnumerable<string> resources = program.GetManifestResourceNames()
            .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal));
        foreach (string resource in resources.Order(StringComparer.Ordinal))
        {
            using Stream stream = program.GetManifestResourceStream(resource)!;
            byte[] content = new byte[stream.Length];
            stream.ReadExactly(content);
            hash.AppendData(content);
            files.Add(resource[Prefix.Length..], new UiFile(content, IsCompressed: true));
        }

        return new Contents(files, Convert.ToHexStringLower(hash.GetHashAndReset())[..BuildChars]);
    }

    private sealed record Contents(Dictionary<string, UiFile> Files, string Build);
}

/// <summary>The files of a directory, read at each request: for another UI, and for work on this one (ui_config.dir).</summary>
internal sealed class UiDirectory(string directory) : IUiFiles
{
    /// <summary>Longer files are no part of a UI.</summary>
    private const int MaxFileBytes = 32 * 1024 * 1024;

    private readonly string _root = Path.GetFullPath(directory);

    public string Build => "";

    /// <summary>Finds a file inside the directory, but none behind a link that leads out of it.</summary>
    public async ValueTask<UiFile?> FindAsync(string name, CancellationToken cancellation)
    {
        if (name.Length == 0 || name.Contains('\0', StringComparison.Ordinal))
            return null;
        string path = Path.GetFullPath(Path.Combine(_root, name));
        if (!IsInside(path))
            return null;
        var file = new FileInfo(path);
        if (!file.Exists || file.Length > MaxFileBytes || (file.ResolveLinkTarget(returnFinalTarget: true) is { } target && !IsInside(target.FullName)))
            return null;
        return new UiFile(await File.ReadAllBytesAsync(path, cancellation).ConfigureAwait(false), IsCompressed: false);
    }

    private bool IsInside(string path) => path.StartsWith(_root + Path.DirectorySeparatorChar, StringComparison.Ordinal);
}
