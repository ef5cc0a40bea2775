using System.Buffers;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>The rights of a token. It contains no secrets. Immutable.</summary>
/// <param name="AccessorId">Accessor of the token.</param>
/// <param name="ExpirationTime">End of its validity; null for none.</param>
/// <param name="Policies">Its policies in this datacenter, including those of roles and identities.</param>
public sealed record ResolvedToken(string AccessorId, DateTimeOffset? ExpirationTime, IReadOnlyList<AclPolicyRecord> Policies);

/// <summary>A question for a token: by a client agent with the secret alone, or by a server of another datacenter.</summary>
/// <param name="Secret">The token's secret.</param>
/// <param name="Elsewhere">The other datacenter; null for the local one.</param>
public readonly record struct TokenQuestion(string Secret, string? Elsewhere = null)
{
    private const char End = '\0';

    /// <summary>With the name of a datacenter, it fits the limit of the call.</summary>
    private const int MaxSecretBytes = 4000;

    /// <summary>False for a text that is no token's secret: it would name a datacenter, or fail as if no server answered.</summary>
    public static bool MayAskFor(string secret) =>
        !secret.Contains(End, StringComparison.Ordinal) && Encoding.UTF8.GetByteCount(secret) <= MaxSecretBytes;

    /// <summary>Encodes the question.</summary>
    public byte[] Encode() => Encoding.UTF8.GetBytes(Elsewhere is null ? Secret : $"{Secret}{End}{Elsewhere}");

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    public static TokenQuestion Decode(ReadOnlySpan<byte> question) =>
        Encoding.UTF8.GetString(question).Split(End, 2) is [var secret, var elsewhere] ? new TokenQuestion(secret, elsewhere) : new TokenQuestion(Encoding.UTF8.GetString(question));
}

/// <summary>A server's answer to a client agent that asks for a token (acl 9).</summary>
/// <param name="Token">The token; null if it is refused.</param>
/// <param name="Refusal">Text for the caller, if the token is refused.</param>
public readonly record struct TokenAnswer(ResolvedToken? Token, string Refusal = "")
{
    /// <summary>The refusal of a server without access control.</summary>
    public const string Disabled = "ACL support disabled";

    private const int MinimumPolicyBytes = 8;

    /// <summary>Encodes the answer.</summary>
    public byte[] Encode()
    {
        var bytes = new ArrayBufferWriter<byte>(1024);
        var writer = new FieldWriter(bytes);
        writer.Text(Refusal);
        if (Token is { } token)
        {
            writer.Text(token.AccessorId);
            writer.OptionalInt(token.ExpirationTime?.UtcTicks);
            writer.List(token.Policies, static (to, policy) => policy.Write(to));
        }

        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static TokenAnswer Decode(ReadOnlySpan<byte> answer)
    {
        var reader = new FieldReader(answer);
        if (reader.Text() is { Length: > 0 } refusal)
            return new TokenAnswer(null, refusal);
        string accessorId = reader.Text();
        DateTimeOffset? expirationTime = reader.OptionalInt() is { } ticks ? new DateTimeOffset(Math.Clamp(ticks, 0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero) : null;
        return new TokenAnswer(new ResolvedToken(accessorId, expirationTime, reader.List(MinimumPolicyBytes, static (ref from) => AclPolicyRecord.Read(ref from)) ?? []));
    }
}
