using Praetor.Api.Http.Pipeline;

namespace Praetor.Api.Http;

public sealed partial class ApiRequest
{
    /// <summary>Counts the memory of an answer that leaves in pieces, until the result is disposed.</summary>
    /// <exception cref="NoRoomException">The read must be repeated with <see cref="RepeatAsync"/>.</exception>
    internal UnreadAnswers.Hold HoldStream(long bytes)
    {
        UnreadAnswers.Hold? hold = Services.Budgets.Unread.TryHoldStream(this, bytes, mayWait: _room is null && Method == "GET");
        _room?.Dispose();
        if (hold is not null)
            return hold;
        // A call has a time limit, and a stream has none.
        ExpectLargeAnswer();
        throw new NoRoomException(int.CreateSaturating(bytes));
    }
}
