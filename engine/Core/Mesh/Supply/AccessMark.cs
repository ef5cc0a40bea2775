using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Mesh.Plans.Access;

namespace Praetor.Core.Mesh.Supply;

/// <summary>
/// Tells an agent which intentions a proxy has, without the agent's memory and without a token (dataplane 11.5). Proxies keep it over
/// upgrades, so its text must stay the same in every release. Immutable.
/// </summary>
/// <param name="Digests">One for each service.</param>
/// <param name="Seal">Shows the key, and that the mark was made for this proxy.</param>
/// <param name="Subject">What the proxy stands for.</param>
public sealed record AccessMark(IReadOnlyList<string> Digests, string Seal, AccessSubject Subject)
{
    /// <summary>Of a digest and of a seal.</summary>
    internal const int PartLength = 16;

    /// <summary>The form that precedes a version.</summary>
    public string Text => $"{string.Concat(Digests)}.{Seal}.{Uri.EscapeDataString(Subject.Name)}/";

    /// <summary>Reads the mark at the start of any text; null if there is none.</summary>
    public static AccessMark? In(string text) =>
        text.Split('/', 2) is [var mark, _] && mark.Split('.', 3) is [var digests, { Length: PartLength } seal, var name]
        && digests.Length % PartLength == 0 && AccessSubject.Parse(Uri.UnescapeDataString(name)) is { } subject
            ? new([.. digests.Chunk(PartLength).Select(static each => new string(each))], seal, subject)
            : null;
}

/// <summary>Makes marks. Without its secret, a stranger could test guessed intentions against an agent. Immutable.</summary>
/// <param name="secret">Any bytes that only agents have.</param>
public sealed class AccessKey(ReadOnlyMemory<byte> secret)
{
    /// <summary>Returns the mark of a proxy that has the intentions of some services.</summary>
    public AccessMark MarkOf(string proxyId, AccessSubject subject, IEnumerable<ServiceAccess> services)
    {
        string seal = SealOf(proxyId, subject);
        return new([.. services.Select(each => DigestOf(seal, each))], seal, subject);
    }

    /// <summary>True if a mark was made with this key, and for this proxy.</summary>
    public bool HasSealed(AccessMark mark, string proxyId) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(mark.Seal), Encoding.UTF8.GetBytes(SealOf(proxyId, mark.Subject)));

    internal string DigestOf(string seal, ServiceAccess access) => Keyed($"intentions\0{seal}\0{access.Hash}");

    private string SealOf(string proxyId, AccessSubject subject) => Keyed($"proxy\0{subject.Name.Length}\0{subject.Name}\0{proxyId}");

    private string Keyed(string text) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(secret.Span, Encoding.UTF8.GetBytes(text)), 0, AccessMark.PartLength / 2);
}
