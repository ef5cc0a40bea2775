using System.Buffers;
using System.Text.Json;

namespace Praetor.Api.Move;

/// <summary>Corrects Consul's answer to <c>agent/self</c>, from which programs such as Nomad take the agent's ports. Pure.</summary>
internal static class SelfAnswer
{
    /// <summary>Copies the answer, and replaces the values of DebugConfig for which <paramref name="valueOf"/> has another.</summary>
    /// <exception cref="JsonException">The answer is no JSON.</exception>
    public static void Correct(ReadOnlySpan<byte> answer, Func<string, byte[]?> valueOf, IBufferWriter<byte> corrected)
    {
        var json = new Utf8JsonReader(answer);
        int copied = 0;
        bool isInside = false;
        while (json.Read())
        {
            if (json.TokenType != JsonTokenType.PropertyName)
                continue;
            if (json.CurrentDepth == 1)
                isInside = json.ValueTextEquals("DebugConfig"u8);
            if (!isInside || json.CurrentDepth != 2 || valueOf(json.GetString()!) is not { } value)
                continue;
            json.Read();
            corrected.Write(answer[copied..(int)json.TokenStartIndex]);
            corrected.Write(value);
            json.Skip();
            copied = (int)json.BytesConsumed;
        }

        corrected.Write(answer[copied..]);
    }
}
