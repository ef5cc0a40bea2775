using Praetor.Core;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Http.Forwarding;

/// <summary>A request that this process passes through its own pipeline. Endpoints leave here what they made their answer from.</summary>
internal sealed class OwnCall(DatacenterRequest request)
{
    public DatacenterRequest Request => request;

    /// <summary>Only the first one is set, which comes from the part that knows most.</summary>
    public FailureKind? Failure { get; set; }

    public AclToken? Token { get; set; }

    public IssuedCertificate? Certificate { get; set; }
}
