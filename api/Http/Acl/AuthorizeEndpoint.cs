using Praetor.Core.Acl;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Acl;

/// <summary>Tells callers which rights they have: <c>/v1/internal/acl/authorize</c> (acl 5.8). Stateless.</summary>
internal static class AuthorizeEndpoint
{
    private const int MaxQuestions = 64;

    public static async ValueTask AnswerAsync(ApiRequest request)
    {
        (bool isRead, List<Question> questions) = await JsonBody.ReadAsync(request, "Failed to decode request body", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        string? refusal = questions.Count > MaxQuestions ? $"Refusing to process more than {MaxQuestions} authorizations at once" : null;
        var rights = new List<AclRight>(questions.Count);
        foreach (Question question in questions)
        {
            if (refusal is null && question.TryRight(out AclRight right, out refusal))
                rights.Add(right);
        }

        if (refusal is not null)
        {
            await request.RespondErrorAsync(400, refusal).ConfigureAwait(false);
            return;
        }

        await request.RespondJsonAsync(json =>
        {
            json.BeginArray();
            foreach ((Question question, AclRight right) in questions.Zip(rights))
            {
                json.BeginObject();
                json.Member("Resource"u8, question.Resource);
                json.MemberIfNotEmpty("Segment"u8, question.Segment);
                json.Member("Access"u8, question.Access);
                json.Member("Allow"u8, request.Caller.Authorizer.Allows(right));
                json.EndObject();
            }

            json.EndArray();
        }).ConfigureAwait(false);
    }

    private static List<Question> Read(ref GoJsonReader json)
    {
        var questions = new List<Question>();
        if (!json.BeginArray("[]structs.ACLAuthorizationRequest"))
            return questions;
        while (json.NextElement())
        {
            var question = new Question();
            if (json.BeginObject("structs.ACLAuthorizationRequest"))
            {
                while (json.NextField(out string name))
                    question.Read(name, ref json);
            }

            questions.Add(question);
        }

        return questions;
    }
}
