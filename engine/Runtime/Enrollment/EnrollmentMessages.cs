using Praetor.Core.Codec;

namespace Praetor.Runtime.Enrollment;

/// <summary>A client agent asks for its certificate (datacenters 7).</summary>
/// <param name="Datacenter">Its datacenter.</param>
/// <param name="Node">Its node name.</param>
/// <param name="Secret">Its agent token or intro token.</param>
/// <param name="Csr">The certificate signing request in DER. Empty to ask only for the trust domain.</param>
public sealed partial record EnrollmentRequest(
    [Field(1)] string Datacenter, [Field(2)] string Node, [Field(3)] string Secret, [Field(4)] ReadOnlyMemory<byte> Csr = default)
{
    /// <summary>Encodes the request.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Reads a request. Ignores fields that a later build appends.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    [Mapping]
    public static partial EnrollmentRequest Decode(ReadOnlySpan<byte> bytes);
}

/// <summary>The answer to an <see cref="EnrollmentRequest"/>.</summary>
/// <param name="TrustDomain">Trust domain of the mesh.</param>
/// <param name="Chain">The certificate, then the intermediates, in PEM.</param>
/// <param name="Authorities">The CAs of the server's files, in PEM.</param>
/// <param name="VerifyServerHostname">The server's verify_server_hostname.</param>
/// <param name="Settings">auto_config: keys of the configuration as a JSON object. Secret.</param>
/// <param name="Token">auto_config: the agent token; empty while access control is off. Secret.</param>
/// <param name="MayAwaitRestore">The state is unused and its trust domain is from the configuration, so that proves no restore.</param>
public sealed partial record EnrollmentAnswer(
    [Field(1)] string TrustDomain, [Field(2)] string Chain = "", [Field(3)] string Authorities = "",
    [Field(4)] bool VerifyServerHostname = false, [Field(5)] string Settings = "{}", [Field(6)] string Token = "",
    [Field(7, FieldStyle.Appended)] bool MayAwaitRestore = false)
{
    /// <summary>Encodes the answer.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Reads an answer. Ignores fields that a later build appends.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    [Mapping]
    public static partial EnrollmentAnswer Decode(ReadOnlySpan<byte> bytes);
}
