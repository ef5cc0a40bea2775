using System.Buffers;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Http.Agent;

/// <summary>Decides whether an agent has the memory for a local service or check.</summary>
internal static class RegistrationMemory
{
    private static readonly SearchValues<byte> s_unescaped =
        SearchValues.Create([.. Enumerable.Range(' ', 95).Select(static code => (byte)code).Except("<>&'+`\\"u8.ToArray())]);

    /// <summary>
    /// Refuses a registration that a full agent has no memory for, and returns true. A short one that replaces another always passes, so
    /// that a deploy does.
    /// </summary>
    public static async ValueTask<bool> RefuseIfFullAsync(ApiRequest request, AgentMemory? memory, bool replaces)
    {
        if (memory is null || (replaces && request.Body.AlreadyRead.Length <= RequestBudget.SmallBodyBytes))
            return false;
        if (await memory.HasRoomAsync().ConfigureAwait(false))
        {
            ClaimStoring(request);
            return false;
        }

        const string Reason = "the agent is low on memory; deregister services or checks, or give it more memory";
        await request.RespondErrorAsync(500, Reason).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Claims the work of writing a long registration as JSON. The writer takes buffers for the worst case of each text, and more for
    /// each character that it escapes. Short ones need no claim, because the agent stores one at a time.
    /// </summary>
    private static void ClaimStoring(ApiRequest request)
    {
        const long CopiesOfText = 32, CopiesOfEscaped = 64;
        ReadOnlySpan<byte> body = request.Body.AlreadyRead.Span;
        if (body.Length > RequestBudget.SmallCommandBytes)
            request.Claims.TakeWork((CopiesOfText * body.Length) + (CopiesOfEscaped * (body.Length - body.CountAny(s_unescaped))));
    }
}
