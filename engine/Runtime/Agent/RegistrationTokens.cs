using Praetor.Core;
using Praetor.Runtime.Acl;

namespace Praetor.Runtime.Agent;

/// <summary>Chooses among the agent's tokens for its services and checks.</summary>
public static class RegistrationTokens
{
    /// <summary>Returns the token that registers a service or check (acl 9). Secret.</summary>
    /// <param name="own">Token of the definition; may be empty.</param>
    /// <param name="source">Origin of the definition.</param>
    public static string OfRegistration(this AgentTokens tokens, string own, DefinitionSource source) =>
        Texts.FirstOf(own, source == DefinitionSource.File ? tokens[AgentTokens.FileRegistration] : "", tokens[AgentTokens.Default]);
}
