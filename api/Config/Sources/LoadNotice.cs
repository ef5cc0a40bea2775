namespace Praetor.Api.Config.Sources;

/// <summary>
/// Tells when another agent loads its configuration, whatever has made it do so. That agent gets files without settings, and the kernel
/// reports each read (Linux). One file is named twice, which tells a load from a backup. The other keeps the two reports from being merged.
/// </summary>
internal sealed class LoadNotice : IDisposable
{
    private static readonly TimeSpan s_oneLoad = TimeSpan.FromSeconds(2);

    private readonly FileSystemWatcher _watcher;
    private long? _firstRead;

    /// <summary>Makes the files in a folder of their own, and calls <paramref name="loaded"/> for each load, one at a time.</summary>
    /// <exception cref="IOException">The files cannot be written or watched.</exception>
    public LoadNotice(string folder, TimeProvider time, Action loaded)
    {
        Directory.CreateDirectory(folder);
        string twice = Path.Join(folder, "twice.json"), between = Path.Join(folder, "between.json");
        File.WriteAllText(twice, "{}");
        File.WriteAllText(between, "{}");
        Paths = [twice, between, twice];
        _watcher = new FileSystemWatcher(folder, Path.GetFileName(twice)) { NotifyFilter = NotifyFilters.LastAccess };
        _watcher.Changed += (_, _) =>
        {
            _firstRead = _firstRead is { } first && time.GetElapsedTime(first) < s_oneLoad ? null : time.GetTimestamp();
            if (_firstRead is null)
                loaded();
        };
        _watcher.EnableRaisingEvents = true;
    }

    /// <summary>The files that the other agent must be given, in this order.</summary>
    public string[] Paths { get; }

    public void Dispose() => _watcher.Dispose();
}
