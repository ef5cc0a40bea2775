namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>The groups below <c>connect</c> (mesh 7).</summary>
internal static class ConnectGroups
{
    /// <summary>Help of the group connect.</summary>
    public static GroupCommand Connect() => new("connect <subcommand> [options]", """
        Works with the service mesh.

            $ consul connect ca get-config
            $ consul connect envoy -sidecar-for=web
            $ consul connect expose -service=web -ingress-gateway=ingress -port=8888

        Every sub-command explains itself with -h.
        """);

    /// <summary>Help of the group connect ca.</summary>
    public static GroupCommand Authority() => new("connect ca <subcommand> [options]", """
        Shows and changes the settings of the certificate authority of the mesh.

            $ consul connect ca get-config
            $ consul connect ca set-config -config-file=ca.json

        Every sub-command explains itself with -h.
        """);
}
