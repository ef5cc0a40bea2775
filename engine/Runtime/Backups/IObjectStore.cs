namespace Praetor.Runtime.Backups;

/// <summary>
/// A bucket of S3 or of a store like it. All calls block, within time limits, and are made one at a time. Every failure is an
/// <see cref="IOException"/> that names the way out and no secret.
/// </summary>
public interface IObjectStore
{
    /// <summary>What stands before a key in an address: <c>s3://BUCKET/</c>.</summary>
    string Address { get; }

    /// <summary>All objects whose keys begin with a prefix.</summary>
    List<StoredObject> List(string prefix, CancellationToken cancellation);

    /// <summary>Stores all of a seekable stream, or nothing.</summary>
    void Upload(string key, Stream content, CancellationToken cancellation);

    /// <summary>Copies an object, or only its first <paramref name="headBytes"/> if that is not 0.</summary>
    /// <exception cref="FileNotFoundException">The store works, but does not hand this object out.</exception>
    void Download(string key, Stream output, int headBytes, CancellationToken cancellation);

    /// <summary>Removes an object, if it is there.</summary>
    void Delete(string key, CancellationToken cancellation);
}

/// <summary>An entry of a bucket's list.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Modified">When it was stored.</param>
public sealed record StoredObject(string Key, DateTimeOffset Modified);
