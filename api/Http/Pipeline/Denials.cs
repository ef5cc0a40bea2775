using Praetor.Core;
using Praetor.Core.Acl;

namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// Answers requests whose caller lacks a right (acl 4). The log and a header name the rule that decided. Only callers who may read policies get the
/// header. The rate of log lines is limited. Thread-safe.
/// </summary>
internal sealed class Denials
{
    /// <summary>Maximum number of log lines per second. Kind 0 is for invalid tokens.</summary>
    private const int Kinds = 64;

    private readonly LogPace _pace = new(Kinds);
    private readonly int[] _recent = new int[Kinds - 1];
    private int _newest;

    /// <summary>Answers with 403, or with the route's answer to an unknown token.</summary>
    public ValueTask AnswerAsync(ApiRequest request, PermissionDeniedException denial)
    {
        request.Own?.Failure ??= denial.Kind;
        if (denial is not UnknownTokenException)
            return AnswerAsync(request, new Refusal(403, denial.Message, denial.Right));
        request.Caller = Caller.Unknown;
        return AnswerAsync(request, request.Rules.UnknownToken ?? new Refusal(403, denial.Message));
    }

    /// <summary>Answers with a refusal. It contains the missing right, unless the token is invalid.</summary>
    public ValueTask AnswerAsync(ApiRequest request, Refusal refusal)
    {
        Explain(request, refusal);
        return request.RespondTextAsync(refusal.Status, refusal.Text);
    }

    /// <summary>Logs a refusal and sets its header, for answers that have a form of their own. Of several refusals, the header has the first.</summary>
    public void Explain(ApiRequest request, Refusal refusal)
    {
        (_, string text, AclRight? missing) = refusal;
        Caller caller = request.Caller;
        // All requests with invalid tokens share one line per second. Other refusals have one for each caller and right, so that none hides another.
        int kind = missing is null ? 0 : KindOf(HashCode.Combine(caller.AccessorId, missing));
        bool isLogged = _pace.MayWrite(kind, Environment.TickCount64, out long leftOut);
        bool isShown = missing is not null && caller.Authorizer.AclRead;
        string reason = missing is { } right && (isLogged || isShown) ? caller.Authorizer.Explain(right).ToString() : "";
        if (isShown && request.Answer.First(HeaderNames.DeniedBy) is null)
            request.SetHeader(HeaderNames.DeniedBy, reason);
        if (isLogged && missing is not null)
            request.LogDenial(text, reason + LogPace.More(leftOut));
        else if (isLogged)
            request.LogError(refusal.Status, text + LogPace.More(leftOut));
    }

    /// <summary>A new refusal takes the kind of the oldest one.</summary>
    private int KindOf(int hash)
    {
        lock (_recent)
        {
            int at = Array.IndexOf(_recent, hash);
            if (at < 0)
                _recent[at = _newest = (_newest + 1) % _recent.Length] = hash;
            return 1 + at;
        }
    }
}
