using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Runs a script for each request of one direction.</summary>
internal sealed class Lua(Arguments arguments) : Extension
{
    public const string Name = "builtin/lua";

    private readonly bool _isInbound = arguments.IsInbound("Listener", usual: null);
    private readonly string _script = arguments.NeedText("Script");

    public override void Apply(EnvoyResources resources, Roles roles, string service)
    {
        JsonObject config = Message(("defaultSourceCode", Message(("inlineString", _script))));
        JsonObject filter = Named("envoy.filters.http.lua", "envoy.extensions.filters.http.lua.v3.Lua", config);
        foreach (JsonObject manager in roles.Listeners(resources, _isInbound).SelectMany(Managers))
            FilterPlace.BeforeLast.InsertHttp(manager, filter);
    }
}
