using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>logout (cli 8.13).</summary>
internal sealed class LogoutCommand : AclCommand
{
    private readonly BoolFlag _opensBrowser;

    /// <summary>Declares the flags.</summary>
    public LogoutCommand() : base(ClientFlagGroups.Server) =>
        _opensBrowser = Declare(new BoolFlag("open-browser", "Has no effect: it is for logins with OIDC. The default value is false."));

    /// <inheritdoc/>
    public override string Usage => "logout [options]";

    /// <inheritdoc/>
    public override string Description => """
        Destroys the token that "login" has created and that the request is made with.

            $ consul logout -token-file=/run/app/token
        """;

    /// <inheritdoc/>
    protected override bool ReadsArguments => true;

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(AclCall call)
    {
        if (call.Arguments.Count > 0)
            throw new CliFailure(LoginCommand.SurplusWords);
        if (_opensBrowser.Get(call.Flags))
            call.Line.Warn("-open-browser has no effect, because Praetor has no logins with OIDC");
        await call.SendAsync(HttpMethod.Post, "/v1/acl/logout", null, "Error destroying token").ConfigureAwait(false);
        return ExitCode.Success;
    }
}
