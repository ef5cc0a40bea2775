using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Http.Agent;

/// <summary>Changes the tokens that the agent uses itself (acl 5.8). Thread-safe.</summary>
internal sealed class TokenEndpoint(AgentDependencies parts)
{
    public async ValueTask SetAsync(ApiRequest request)
    {
        if (!parts.AclsEnabled)
        {
            await request.RespondErrorAsync(401, "ACL support disabled").ConfigureAwait(false);
            return;
        }

        if (await JsonBody.DecodeOrRefuseAsync(request, ReadSecret).ConfigureAwait(false) is not { } secret)
            return;
        if (NameOf(request.Tail) is not { } name)
        {
            await request.RespondErrorAsync(404, $"Token {GoQuote.Quote(request.Tail)} is unknown").ConfigureAwait(false);
            return;
        }

        parts.Tokens.Set(name, secret);
        await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the name in the configuration, also for the names of older versions; null if it is unknown.</summary>
    internal static string? NameOf(string given) => given switch
    {
        "acl_token" => AgentTokens.Default,
        "acl_agent_token" => AgentTokens.Agent,
        "agent_master" or "acl_agent_master_token" => AgentTokens.Recovery,
        "acl_replication_token" => AgentTokens.Replication,
        "dns_token" => AgentTokens.Dns,
        _ => AgentTokens.Names.Contains(given) ? given : null,
    };

    internal static string ReadSecret(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return JsonBody.ReadSoleField(ref json, "token", "api.AgentToken") ?? "";
    }
}
