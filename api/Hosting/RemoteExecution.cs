using Praetor.Api.Client;
using Praetor.Api.Config;
using Praetor.Api.RemoteExec;
using Praetor.Runtime.Events;

namespace Praetor.Api.Hosting;

/// <summary>Executes commands from events, if allowed (cli 9).</summary>
internal static class RemoteExecution
{
    /// <summary>Connects events to an executor unless disable_remote_exec is set.</summary>
    public static void Start(AgentContext context, UserEvents events)
    {
        AgentConfig config = context.Config;
        if (config.DisableRemoteExec || !OwnHttpClient.CanReach(config))
            return;
        ClientSettings settings = OwnHttpClient.SettingsOf(context) with { TokenSource = () => context.Tokens.OfAgent };
        if (ConsulClient.Create(settings, out ConsulClient client) is { } error)
            throw new AgentStartException(error);
        events.OnRemoteExecution = context.Keep(new RemoteExecutor(client, config.NodeName, context.Log)).Take;
    }
}
