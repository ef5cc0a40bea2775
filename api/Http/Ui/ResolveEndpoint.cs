using Praetor.Api.Dns;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Ui;

/// <summary>
/// What the DNS interface of this agent answers now, and which instances it leaves out (ui 2.2). The answer has only what the caller may read, too.
/// </summary>
/// <param name="dns">The DNS interface; null if it is off.</param>
internal sealed class ResolveEndpoint(IDnsListener? dns)
{
    /// <summary>Answers one question.</summary>
    public async ValueTask AnswerAsync(ApiRequest request)
    {
        string type = request.Query.HasValue("type") ? request.Query.Get("type") : "A";
        if (dns is null)
        {
            await request.RespondErrorAsync(404, "The DNS interface of this agent is off: ports.dns is -1").ConfigureAwait(false);
            return;
        }

        if (AnswerPreview.Ask(request.Query.Get("name"), type) is not { } question)
        {
            await request.RespondErrorAsync(400, "name must be a DNS name, and type one such as A, AAAA, SRV or TXT").ConfigureAwait(false);
            return;
        }

        AnswerPreview answer = await dns.PreviewAsync(question, request.Token, request.Aborted).ConfigureAwait(false);
        if (answer.Notes.HasHidden)
            request.SetFilteredHeader();
        await request.RespondJsonAsync(json => Write(json, answer)).ConfigureAwait(false);
    }

    private static void Write(GoJsonWriter json, AnswerPreview answer)
    {
        json.BeginObject();
        json.Member("recursors"u8, answer.IsForRecursors);
        json.Member("code"u8, answer.Code);
        json.Name("flags"u8);
        json.StringListOrEmpty(answer.Flags);
        json.Member("ttl"u8, answer.TtlS);
        json.Name("answers"u8);
        json.StringListOrEmpty(answer.Answers);
        json.Name("authority"u8);
        json.StringListOrEmpty(answer.Authority);
        json.Name("additional"u8);
        json.StringListOrEmpty(answer.Additional);
        json.Name("hosts"u8);
        json.StringListOrEmpty(answer.Hosts);
        json.Name("omitted"u8);
        json.ObjectList(answer.Notes.Omitted, omitted =>
        {
            json.Member("node"u8, omitted.Node);
            json.Member("id"u8, omitted.Id);
            json.Member("reason"u8, NameOf(omitted.Reason));
            json.Member("check"u8, omitted.Check);
        });
        json.Member("omittedCount"u8, answer.Notes.OmittedCount);
        json.EndObject();
    }

    private static string NameOf(OmissionReason reason) => reason switch
    {
        OmissionReason.Tag => "tag",
        OmissionReason.Port => "port",
        OmissionReason.Critical => "critical",
        OmissionReason.Warning => "warning",
        _ => "hidden",
    };
}
