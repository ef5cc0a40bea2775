using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32;

namespace Praetor.Api.Config.Sources;

/// <summary>The node id of a machine that keeps its id over installations if disable_host_node_id is false (config 5.1).</summary>
public static class HostIdentity
{
    private const string BootIdPath = "/proc/sys/kernel/random/boot_id";

    private static readonly string[] s_paths = ["/sys/class/dmi/id/product_uuid", "/etc/machine-id", BootIdPath];

    /// <summary>An id that changes with each boot of the machine; null where the system has none.</summary>
    public static string? BootId() => Read(BootIdPath);

    /// <summary>Hides the machine's own id behind a hash, so that knowing a node's id tells nothing of the hardware; a random id where the machine has none.</summary>
    public static Guid NodeId() => HostId() is { } hostId ? Derive(hostId) : Guid.NewGuid();

    /// <summary>The id for a machine's id: the first 16 bytes of its SHA-512, in lower case.</summary>
    public static Guid Derive(string hostId) => new(SHA512.HashData(Encoding.UTF8.GetBytes(hostId.ToLowerInvariant())).AsSpan(0, 16), bigEndian: true);

    private static string? HostId() => OperatingSystem.IsWindows()
        ? Registry.GetValue(@"HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Cryptography", "MachineGuid", null) as string
        : s_paths.Select(Read).FirstOrDefault(static id => id is not null);

    /// <summary>An id, with dashes as in a UUID.</summary>
    private static string? Read(string path) =>
        GoFile.TryReadText(path, out string text) is null && Guid.TryParse(text.Trim(), out Guid id) ? id.ToString("D") : null;
}
