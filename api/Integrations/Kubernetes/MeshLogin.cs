using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Creates the auth method with which the sidecars of pods log in, and its rule (kubernetes 6.1).</summary>
internal static class MeshLogin
{
    private const string Method = "kubernetes-mesh";

    private const string Definition = $$"""
        {"Name": "{{Method}}", "Type": "kubernetes", "Description": "Logs in the sidecars of pods",
         "Config": {"InCluster": true, "BoundAudiences": ["praetor-mesh"], "EndWithPod": true, "IgnoreServiceName": true} }
        """;

    /// <summary>Creates what is missing, also after a restore. A method or rule that exists stays as it is.</summary>
    /// <param name="ask">Asks the servers, with a management token.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <exception cref="IOException">The servers refuse.</exception>
    public static async Task CreateAsync(DatacenterCall ask, CancellationToken cancellation)
    {
        JsonElement methods = (await ask(new("GET", "/v1/acl/auth-methods"), cancellation)).Json();
        if (!methods.Elements().Any(static method => method.Text("Name") == Method))
            (await ask(new("PUT", "/v1/acl/auth-method") { Body = Encoding.UTF8.GetBytes(Definition) }, cancellation)).Json();
        if ((await ask(new("GET", $"/v1/acl/binding-rules?authmethod={Method}"), cancellation)).Json().Elements().Any())
            return;
        byte[] rule = CompactJson.ObjectBytesOf(static json =>
        {
            json.Member("AuthMethod"u8, Method);
            json.Member("BindType"u8, "service");
            json.Member("BindName"u8, PodIdentity.BindName);
            json.Member("Selector"u8, PodIdentity.Selector);
        });
        (await ask(new("PUT", "/v1/acl/binding-rule") { Body = rule }, cancellation)).Json();
    }
}
