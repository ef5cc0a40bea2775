using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli;

/// <summary>A command that talks to an agent.</summary>
public abstract class ClientCommand : CliCommand
{
    /// <summary>Declares the shared flags.</summary>
    protected ClientCommand(ClientFlagGroups groups)
    {
        Client = new ClientFlags(groups);
        DeclareAll(Client.All);
    }

    /// <inheritdoc/>
    public override IReadOnlyList<CliFlag> Overridable => Client.All;

    /// <summary>The shared flags.</summary>
    protected ClientFlags Client { get; }

    /// <summary>What stands before the text when the client cannot be made.</summary>
    protected virtual string ConnectErrorPrefix => "Error connecting to Consul agent: ";

    /// <summary>Whether requests carry the token that flags and environment name.</summary>
    protected virtual bool SendsToken => true;

    /// <summary>Whether the flags for TLS also serve another connection than that of -http-addr.</summary>
    protected virtual bool PassesTlsOn => false;

    /// <inheritdoc/>
    public override void WarnOfUnused(CliCall call) => Client.WarnOfUnusedStale(call);

    /// <summary>Makes the client; ends the command if that fails.</summary>
    protected ConsulClient Connect(CliCall call)
    {
        ConsulClient client = null!;
        string? error = Client.Resolve(call, SendsToken, out ClientSettings settings) ?? ConsulClient.Create(settings, out client);
        if (error is not null)
            throw new CliFailure(ConnectErrorPrefix + error);
        Client.WarnOfToken(call, SendsToken, settings);
        if (!client.UsesTls && !PassesTlsOn)
            Client.WarnOfTls(call);
        return client;
    }
}
