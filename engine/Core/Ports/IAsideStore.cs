namespace Praetor.Core.Ports;

/// <summary>What a server keeps on its disk when its state differs from that of the others. Its calls block.</summary>
public interface IAsideStore
{
    /// <summary>True if the server is set aside. It is durable once set.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    bool IsSetAside { get; set; }

    /// <summary>Writes a private file that replaces the one of the same name, and returns its path.</summary>
    /// <exception cref="IOException">The disk has failed. The file before is unchanged.</exception>
    string Keep(string name, Action<Stream> write);
}
