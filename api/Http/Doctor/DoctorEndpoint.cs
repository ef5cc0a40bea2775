using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Doctor;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Doctor;

/// <summary><c>/v1/operator/doctor</c>. The asked agent answers, so that it works without any server. Thread-safe.</summary>
/// <param name="open">Makes the examination at the first request, so that an idle agent has none.</param>
internal sealed class DoctorEndpoint(Func<Examination> open)
{
    /// <summary>Usually the token is known by then, and a refused one costs the servers nothing more.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private Examination? _examination;

    // GET /v1/operator/doctor: Examines the cluster, and lists what is wrong with a remedy for each finding.
    /// <summary>Maps the route. The handler checks the token, because the usual check may wait for a leader or a server.</summary>
    public void Map(RouteTable routes) =>
        routes.Map("GET", "/v1/operator/doctor", AnswerAsync, RouteRules.Public with { HasDatacenter = true });

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        Examination examination;
        lock (_gate)
            examination = _examination ??= open();
        string token = request.Token;
        Task<TokenVerdict> here = TokenVerdict.OfAsync(request.Services.Callers, token, request.Services.IsRecovering);
        TokenVerdict verdict = await TokenVerdict.WithinAsync(here, s_headStart, request.Services.Time).ConfigureAwait(false);
        Enforce(request, verdict);
        if (verdict.IsAdmitted)
            examination.BeginProbes();
        List<SeenAgent> servers = await examination.AskServersAsync(token, request.Aborted).ConfigureAwait(false);

        bool isAdmitted = servers.Exists(static server => server.Facts is not null);
        string? refusal = servers.Find(static server => server.Report?.Refusal.Length > 0)?.Report!.Refusal;
        if (verdict.Caller is null)
        {
            // If the servers answer, so will the one that this agent has asked.
            TimeSpan patience = isAdmitted && !servers.Exists(static server => server.Silence.Length > 0) ? s_headStart : TimeSpan.Zero;
            Enforce(request, verdict = await TokenVerdict.WithinAsync(here, patience, request.Services.Time).ConfigureAwait(false));
        }

        if (!isAdmitted && refusal is not null)
            throw new PermissionDeniedException(refusal);
        List<Finding> findings = isAdmitted || verdict.IsAdmitted
            ? Diagnosis.Of(await examination.CompleteAsync(servers, (verdict.Caller ?? Caller.None).Authorizer).ConfigureAwait(false))
            : Diagnosis.WithoutRights(servers, examination.OwnSkewMs, examination.LostAddresses());
        await RespondAsync(request, findings).ConfigureAwait(false);
    }

    /// <summary>Answers with findings.</summary>
    public static ValueTask RespondAsync(ApiRequest request, List<Finding> findings)
    {
        GoJsonWriter json = request.BeginJson();
        json.BeginObject();
        Write("Findings", findings.FindAll(static each => !each.IsNote));
        // Monitoring takes every finding for a warning.
        if (findings.FindAll(static each => each.IsNote) is { Count: > 0 } notes)
            Write("Notes", notes);
        json.EndObject();
        return request.RespondJsonAsync();

        void Write(string name, List<Finding> some)
        {
            json.Name(name);
            json.List(some, static (json, finding) => finding.Write(json));
        }
    }

    private static void Enforce(ApiRequest request, TokenVerdict verdict)
    {
        request.Caller = verdict.Caller ?? Caller.None;
        if (verdict.Denial is { } denial)
            throw denial;
    }
}
