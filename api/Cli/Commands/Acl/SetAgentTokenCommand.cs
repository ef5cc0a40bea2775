using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl set-agent-token (acl 5.8, 11).</summary>
internal sealed class SetAgentTokenCommand() : AclCommand(ClientFlagGroups.Server)
{
    private static readonly string[] s_types = ["default", "agent", "recovery", "replication", "config_file_service_registration", "dns"];

    /// <inheritdoc/>
    public override string Usage => "acl set-agent-token [options] TYPE TOKEN";

    /// <inheritdoc/>
    public override string Description => """
        Sets a token that the agent itself uses. TOKEN may come from a file (@file) or from standard input (-).

            $ consul acl set-agent-token agent 08e05efc-daab-4dd4-8360-1cb4bccf8199

        TYPE is one of:

            default                           for requests without a token
            agent                             for the agent's own requests
            recovery                          opens the agent when no server can be reached
            replication                       for replication from the primary datacenter
            config_file_service_registration  registers services from configuration files
            dns                               for DNS queries

        Without acl.enable_token_persistence it lasts until the agent restarts.
        """;

    /// <inheritdoc/>
    protected override bool ReadsArguments => true;

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(AclCall call)
    {
        if (call.Arguments is not [var type, var token])
        {
            throw new CliFailure(call.Arguments switch
            {
                [] => "Error! Missing TYPE and TOKEN arguments",
                [var only] => s_types.Contains(only) ? "Error! Missing TOKEN argument" : "Error! MISSING TYPE argument",
                _ => $"Error! Too many arguments: expected 2 got {call.Arguments.Count}",
            });
        }

        if (!s_types.Contains(type))
            throw new CliFailure("Unknown token type");
        Client.WarnOfDatacenter(call.Line);
        string secret = call.ReadText(token, "Error reading provided token").Trim();
        await call.SendAsync(HttpMethod.Put, $"/v1/agent/token/{(type == "recovery" ? "agent_recovery" : type)}",
            CompactJson.ObjectBytesOf(json => json.Member("Token"u8, secret)), $"Failed to set ACL token \"{type}\"").ConfigureAwait(false);
        call.Io.Out.WriteLine($"ACL token \"{type}\" set successfully");
        return ExitCode.Success;
    }
}
