namespace Praetor.Api.Proxy.Security;

/// <summary>Reads the files with keys and certificates that config entries name.</summary>
internal static class KeyFiles
{
    private const int MaxBytes = 1024 * 1024;

    /// <summary>Devices and pipes have no length, and reading them might never end.</summary>
    /// <exception cref="IOException">The file is missing, empty or too long.</exception>
    public static string Read(string path) =>
        new FileInfo(File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path).Length is > 0 and <= MaxBytes ? File.ReadAllText(path) : throw new IOException($"{path} is empty or too long");
}
