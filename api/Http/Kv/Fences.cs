using System.Globalization;
using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;

namespace Praetor.Api.Http.Kv;

/// <summary>The parameters <c>fence</c> and <c>fence-key</c> (leases 2). No state.</summary>
internal static class Fences
{
    /// <summary>Reads the fence. An empty one is refused, because an unset shell variable must not lead to a write without a fence.</summary>
    /// <param name="query">The parameters.</param>
    /// <param name="written">The lock, unless the query names one; empty if the write has no single key.</param>
    /// <param name="fence">Null without one.</param>
    /// <param name="refusal">What is wrong.</param>
    public static bool TryRead(QueryParameters query, ReadOnlySpan<byte> written, out Fence? fence, out Refusal refusal)
    {
        (fence, refusal) = (null, default);
        if (!CommonParameters.HasFence(query))
            return true;
        byte[] key = query.TryGet("fence-key", out string? named) ? Encoding.UTF8.GetBytes(named) : written.ToArray();
        fence = query.Get("fence").Split(':', 4) switch
        {
            [var only] when IsIndex(only, out long count) => new Fence(key, count),
            [var first, var second, { Length: > 0 and <= SessionRecord.MaxIdChars } session] when IsIndex(first, out long count) && IsIndex(second, out long created) =>
                new Fence(key, count, created, session),
            _ => null,
        };
        if (fence is null)
            refusal = new Refusal(400, $"Invalid fence {GoQuote.Quote(query.Get("fence"))}: must be LOCKINDEX or LOCKINDEX:CREATEINDEX:SESSION");
        else if (key.Length == 0)
            refusal = new Refusal(400, "Missing fence-key: the key of the lock");
        return refusal.Text is null;
    }

    /// <summary>As <see cref="ApiRequest.Authorized"/>, behind a fence if there is one.</summary>
    public static CommandBuffer Authorized<T>(this ApiRequest request, Fence? fence, T command, int tailLength = 0) where T : IClientCommand<T>, allows ref struct
    {
        if (fence is null)
            return request.Authorized(command, tailLength);
        request.Caller.RefuseIfMissing(command.MissingRight(request.Caller.Authorizer, request.Services.Runtime.Root));
        CommandBuffer buffer = request.Authorized(new FencedWrite(fence), tailLength);
        buffer.Append(command);
        return buffer;
    }

    private static bool IsIndex(string text, out long index) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out index) && index > 0;
}
