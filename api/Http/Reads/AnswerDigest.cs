using System.Text.RegularExpressions;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Api.Http.Reads;

/// <summary>Hashes the answer that a read would give. It takes a shared body where there is one.</summary>
internal static class AnswerDigest
{
    /// <summary>Returns null if that would cost more than an ordinary answer.</summary>
    public static ulong? Of(BlockingQuery query, StateRoot visible, ApiRequest request)
    {
        if (query.PassBytes(visible) > HostShape.Current.WholeListBytes)
            return null;
        try
        {
            RenderedAnswer answer = RenderedAnswer.Of(query, visible, request, out _, out _);
            if (answer.Outcome == ReadOutcome.TooLong)
            {
                FilterTime.Begin();
                return query.Rows(visible)?.Hash();
            }

            ulong hash = (ulong)answer.Outcome.Status;
            foreach (ReadOnlyMemory<byte> part in answer.Body)
                hash = Fnv64.Continue(hash, part.Span);
            return hash;
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
        finally
        {
            request.ReleaseBuffers();
        }
    }
}
