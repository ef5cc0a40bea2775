using Praetor.Api.Http.Intentions;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Agent.Connect;

/// <summary>Tells a service or its proxy whether a client may connect to it (mesh 1.7). Thread-safe.</summary>
internal sealed class AuthorizeEndpoint(ConnectionDecisions decisions)
{
    /// <summary>Answers one question.</summary>
    public async ValueTask AnswerAsync(ApiRequest request)
    {
        if (await JsonBody.DecodeOrRefuseAsync(request, Question.Read).ConfigureAwait(false) is not { } question)
            return;
        if (Refuse(question, out SpiffeId? client) is { } error)
        {
            await request.RespondErrorAsync(400, error).ConfigureAwait(false);
            return;
        }

        request.Require(new AclRight(AclResource.Service, AclLevel.Write, question.Target));
        if (!IntentionName.TryParse("name", question.Target, out IntentionName? target, out Refusal refusal)
            || !target.IsReadable("match entry namespace", out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        (var decision, var read) = await decisions.DecideAsync(client!, target.Name, request.Token, request.Aborted).ConfigureAwait(false);
        if (decision is null)
        {
            await request.RespondErrorAsync(read.Answer.Status, read.Answer.Text).ConfigureAwait(false);
            return;
        }

        request.SetCacheHeaders(read.IsCached ? read.Age : null);
        await request.RespondObjectAsync(json =>
        {
            json.Member("Authorized"u8, decision.IsAllowed);
            json.Member("Reason"u8, decision.Reason);
        }).ConfigureAwait(false);
    }

    /// <summary>Returns null with the identity of the client, or the first error.</summary>
    private static string? Refuse(Question question, out SpiffeId? client)
    {
        client = null;
        if (question.Target.Length == 0)
            return "Target service must be specified";
        if (!SpiffeId.TryParse(question.ClientUri, out client, out _))
            return "ClientCertURI not a valid Connect identifier";
        if (client.Kind != IdentityKind.Service)
            return "ClientCertURI not a valid Service identifier";
        return client.Partition == SpiffeId.Default ? null : $"Mismatched partitions: {GoQuote.Quote(client.Partition)} != \"default\"";
    }

    /// <summary>The body of a request.</summary>
    private sealed record Question(string Target, string ClientUri)
    {
        /// <exception cref="GoJsonException">Malformed, or with an unknown field.</exception>
        public static Question Read(ReadOnlySpan<byte> body)
        {
            var question = new Question("", "");
            var json = new GoJsonReader(body);
            if (!json.BeginObject())
                return question;
            while (json.NextField(out string name))
            {
                if (name == "target")
                    question = question with { Target = json.ReadString() };
                else if (name == "clientcerturi")
                    question = question with { ClientUri = json.ReadString() };
                else if (name == "clientcertserial")
                    json.ReadString();
                else
                    json.UnknownField();
            }

            return question;
        }
    }
}
