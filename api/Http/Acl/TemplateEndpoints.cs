using Praetor.Api.Http.Pipeline;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Templated policies: <c>/v1/acl/templated-policy</c> (acl 6). Stateless.</summary>
internal static class TemplateEndpoints
{
    public static void Map(RouteTable routes, RouteRules read)
    {
        // GET /v1/acl/templated-policies: Lists the templates of policies.
        routes.Map("GET", "/v1/acl/templated-policies", static request => request.RespondObjectAsync(static json =>
        {
            foreach (AclTemplate template in AclTemplate.All)
            {
                json.Name(template.Name);
                Write(json, template);
            }
        }), read);
        // GET /v1/acl/templated-policy/name/: Reads the template of a policy.
        routes.Map("GET", "/v1/acl/templated-policy/name/", static request =>
            request.Tail.Length == 0 ? request.RespondErrorAsync(400, "Missing templated policy Name")
            : AclTemplate.Find(request.Tail) is { } template ? request.RespondJsonAsync(json => Write(json, template))
            : request.RespondErrorAsync(400, $"Invalid templated policy Name: {request.Tail}"), read);
        // POST /v1/acl/templated-policy/preview/: Shows the policy that a template gives for a name.
        routes.Map("POST", "/v1/acl/templated-policy/preview/", PathName.Required("Missing templated policy Name", PreviewAsync),
            read.Repeatable());
    }

    private static async ValueTask PreviewAsync(ApiRequest request)
    {
        (bool isRead, string? name) = await JsonBody.ReadAsync(request, "Failed to decode request body", GrantsBody.ReadVariables).ConfigureAwait(false);
        if (!isRead)
            return;
        AclTemplate? template = AclTemplate.Find(request.Tail);
        string? refusal = template is null ? $"templated policy {GoQuote.Quote(request.Tail)} does not exist"
            : template.Refusal(name) is { } wrong ? $"validation error for templated policy: {GoQuote.Quote(template.Name)}: {wrong}"
            : null;
        if (refusal is not null)
            await request.RespondErrorAsync(400, refusal).ConfigureAwait(false);
        else
            await request.RespondJsonAsync(json => AclJson.Policy(json, AclPolicyRecord.Of(template!.Expand(name ?? "", [])))).ConfigureAwait(false);
    }

    private static void Write(GoJsonWriter json, AclTemplate template)
    {
        json.BeginObject();
        json.Member("TemplateName"u8, template.Name);
        json.Member("Schema"u8, template.Schema);
        json.Member("Template"u8, template.Rules);
        json.Member("Description"u8, template.Description);
        json.EndObject();
    }
}
