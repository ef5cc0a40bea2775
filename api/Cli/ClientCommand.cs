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

    /// <summary>The shared flags.</summary>
    protected ClientFlags Client { get; }

    /// <summary>What stands before the text when the client cannot be made.</summary>
    protected virtual string ConnectErrorPrefix => "Error connecting to Consul agent: ";

    /// <summary>Whether requests carry the token that flags and environment name.</summary>
    protected virtual bool SendsToken => true;

    /// <summary>Makes the client; ends the command if that fails.</summary>
    protected ConsulClient Connect(CliCall call)
    {
        ConsulClient client = null!;
        string? error = Client.Resolve(call, SendsToken, out ClientSettings settings) ?? ConsulClient.Create(settings, out client);
        return error is null ? client : throw new CliFailure(ConnectErrorPrefix + error);
    }
}
