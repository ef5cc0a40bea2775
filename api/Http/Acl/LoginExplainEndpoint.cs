using Praetor.Api.AuthMethods;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>
/// Tells what the binding rules of an auth method would give to a login with some claims: <c>/v1/acl/login/explain</c> (ui 4.11). The claims are not verified, and no token is made.
/// Thread-safe.
/// </summary>
/// <param name="logins">Turns claims into the fields of a login.</param>
internal sealed class LoginExplainEndpoint(LoginMethods logins)
{
    private const int MaxRules = 1000;

    /// <summary>Claims can be long, and many rules can repeat them.</summary>
    private const int MaxChars = 300;

    public async ValueTask AnswerAsync(ApiRequest request)
    {
        (bool isRead, (string name, string claims)) = await JsonBody.ReadAsync(request, "Failed to decode request body", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        AclTables tables = await AclRequests.ShownTablesAsync(request).ConfigureAwait(false);
        if (tables.FindAuthMethod(name) is not { } method)
        {
            await request.RespondErrorAsync(404, "Requested auth method does not exist: ACL not found").ConfigureAwait(false);
            return;
        }

        LoginEstimate login = logins.Estimate(method.Type, method.ConfigJson, claims);
        if (login.Fields is not { } fields)
        {
            await request.RespondErrorAsync(400, login.Refusal).ConfigureAwait(false);
            return;
        }

        LoginOutcome[] outcomes = [.. LoginGrants.Outcomes(fields, method.Name, tables).Take(MaxRules + 1)];
        await request.RespondObjectAsync(json =>
        {
            json.Name("Fields"u8);
            json.BeginObject();
            foreach ((string field, IReadOnlyList<string> texts) in fields.Named())
            {
                json.Name(field);
                json.StringListOrEmpty(texts);
            }

            json.EndObject();
            json.MemberIfNotEmpty("Refusal"u8, login.Refusal);
            json.Name("Rules"u8);
            json.List(outcomes.Take(MaxRules), (json, outcome) => Write(json, outcome, tables));
            json.Member("More"u8, outcomes.Length > MaxRules);
        }).ConfigureAwait(false);
    }

    private static void Write(GoJsonWriter json, LoginOutcome outcome, AclTables tables)
    {
        json.BeginObject();
        json.Member("ID"u8, outcome.Rule.Id);
        json.Member("Matches"u8, outcome.Binding is not null || outcome.Refusal is not null);
        if (outcome.Binding is { } binding)
        {
            json.Member("BindType"u8, binding.Type);
            json.Member("BindName"u8, Cut(binding.Name));
            if (binding.Variable.Length > 0)
                AclJson.Variables(json, "BindVars"u8, Cut(binding.Variable));
            json.Member("Exists"u8, binding.Exists(tables));
        }

        json.MemberIfNotEmpty("Refusal"u8, Cut(outcome.Refusal ?? ""));
        json.EndObject();
    }

    private static string Cut(string text) => text.Length <= MaxChars ? text : text[..MaxChars];

    private static (string Method, string Claims) Read(ref GoJsonReader json)
    {
        (string method, string claims) = ("", "{}");
        if (!json.BeginObject("api.ACLLoginExplainRequest"))
            return (method, claims);
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "authmethod": method = json.ReadString(method); break;
                case "claims": claims = json.ReadRawCompact(); break;
                default: json.UnknownField(); break;
            }
        }

        return (method, claims);
    }
}
