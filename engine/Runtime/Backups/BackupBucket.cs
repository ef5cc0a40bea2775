using System.Security.Cryptography;
using Praetor.Core.Background;
using Praetor.Runtime.Archives;

namespace Praetor.Runtime.Backups;

/// <summary>Backups in a bucket. Each is verified in the plan's directory, uploaded, and compared with what the store returns.</summary>
internal sealed class BackupBucket(BackupPlan plan, IObjectStore bucket, TimeProvider time) : BackupStore(plan)
{
    /// <summary>Enough for meta.json and the beginning of the state.</summary>
    private const int HeadBytes = 64 * 1024;

    /// <summary>Each object costs a request, so only this many more than are retained are looked at, the newest first.</summary>
    private const int MaxSurplus = 100;

    /// <summary>A process that stops waits this long for the removal of an upload.</summary>
    private static readonly TimeSpan s_discardLimit = TimeSpan.FromSeconds(5);

    /// <summary>The keys of uploads that do not count, and are still to be removed.</summary>
    private readonly List<string> _leftovers = [];

    /// <summary>The objects of the last listing, so that each is opened once. Null for one that is no archive.</summary>
    private Dictionary<StoredObject, BackupFile?> _known = [];

    /// <summary>The copy that is the only good backup, because replacing the static name has failed.</summary>
    private string? _onlyCopy;

    private bool HasOneKey => !Plan.Place.EndsWith('/');

    protected override BackupFile[] Find(CancellationToken cancellation)
    {
        List<StoredObject> objects = bucket.List(HasOneKey ? Plan.Key : Plan.Key + BackupFile.Prefix, cancellation);
        objects.Sort(static (one, other) => string.CompareOrdinal(other.Key, one.Key));
        _leftovers.RemoveAll(key => !objects.Exists(stored => stored.Key == key));
        Dictionary<StoredObject, BackupFile?> seen = [];
        List<BackupFile> found = [];
        int good = 0, unrestored = 0;
        foreach (StoredObject stored in objects)
        {
            bool isUnrestored = stored.Key == KeyOf(IdOf(stored, BackupFile.UnrestoredEnding), isUnrestored: true);
            long id = IdOf(stored, isUnrestored ? BackupFile.UnrestoredEnding : BackupFile.Ending);
            if (id == 0 || stored.Key != KeyOf(id, isUnrestored) || _leftovers.Contains(stored.Key)
                || (isUnrestored ? ++unrestored : ++good) - MaxSurplus > Plan.Retain)
                continue;
            try
            {
                if (!_known.TryGetValue(stored, out BackupFile? file))
                    _known[stored] = file = Read(stored.Key, id, isUnrestored, cancellation);
                seen[stored] = file;
                if (file is not null)
                    found.Add(file);
            }
            catch (FileNotFoundException) when (!HasOneKey)
            {
                // Removed meanwhile, in cold storage, or under a key of KMS that is not ours. It neither counts nor is removed.
            }
        }

        _known = seen;
        return [.. found];
    }

    protected override void Keep(BackupDraft draft, BackupFile file, CancellationToken cancellation)
    {
        // The only good backup is replaced only after the store has kept a copy of the new one.
        string key = KeyOf(file.Id, file.IsUnrestored), first = HasOneKey ? key + ".partial" : key;
        try
        {
            if (first != _onlyCopy)
            {
                if (!_leftovers.Contains(first))
                    _leftovers.Add(first);
                Store(first, draft.Content, cancellation);
                _leftovers.Remove(first);
            }

            if (!HasOneKey)
                return;
            _onlyCopy = first;
            Store(key, draft.Content, cancellation);
            _onlyCopy = null;
            _leftovers.Add(first);
        }
        finally
        {
            RemoveLeftovers();
        }
    }

    protected override void Remove(BackupFile file, CancellationToken cancellation)
    {
        if (!HasOneKey)
            bucket.Delete(KeyOf(file.Id, file.IsUnrestored), cancellation);
    }

    private string KeyOf(long id, bool isUnrestored) => BackupFile.PathIn(Plan.Place, id, isUnrestored)[bucket.Address.Length..];

    private long IdOf(StoredObject stored, string ending) =>
        HasOneKey ? BackupFile.IdOf(stored.Modified) : BackupFile.IdIn(stored.Key[Plan.Key.Length..], ending);

    private BackupFile? Read(string key, long id, bool isUnrestored, CancellationToken cancellation)
    {
        using var head = new MemoryStream();
        bucket.Download(key, head, HeadBytes, cancellation);
        try
        {
            return new BackupFile(id, ClusterOf(ArchiveReader.ReadMeta(head)), isUnrestored);
        }
        catch (ArchiveException)
        {
            return null;
        }
    }

    private void Store(string key, Stream sent, CancellationToken cancellation)
    {
        bucket.Upload(key, sent, cancellation);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var returned = new PassingStream(Stream.Null, hash, cancellation);
        bucket.Download(key, returned, headBytes: 0, cancellation);
        sent.Position = 0;
        if (!SHA256.HashData(sent).AsSpan().SequenceEqual(hash.GetCurrentHash()))
            throw new IOException($"{bucket.Address}{key} differs from what was uploaded. Check the store and any proxy before it");
    }

    private void RemoveLeftovers()
    {
        using var late = time.Deadline(s_discardLimit);
        try
        {
            for (; _leftovers.Count > 0; _leftovers.RemoveAt(0))
                bucket.Delete(_leftovers[0], late.Token);
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException)
        {
            // The next backup tries again.
        }
    }
}
