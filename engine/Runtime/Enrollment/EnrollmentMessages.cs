using Praetor.Core.Codec;

namespace Praetor.Runtime.Enrollment;

/// <summary>A client agent asks for its certificate (datacenters 7).</summary>
/// <param name="Datacenter">Its datacenter.</param>
/// <param name="Node">Its node name.</param>
/// <param name="Secret">Its agent token or intro token.</param>
/// <param name="Csr">The certificate signing request in DER. Empty to ask only for the trust domain.</param>
public sealed record EnrollmentRequest(string Datacenter, string Node, string Secret, ReadOnlyMemory<byte> Csr = default)
{
    /// <summary>Encodes the request.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        writer.Text(Datacenter);
        writer.Text(Node);
        writer.Text(Secret);
        writer.Bytes(Csr.Span);
    });

    /// <summary>Reads a request. Ignores fields that a later build appends.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static EnrollmentRequest Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        return new EnrollmentRequest(reader.Text(), reader.Text(), reader.Text(), reader.Bytes().ToArray());
    }
}

/// <summary>The answer to an <see cref="EnrollmentRequest"/>.</summary>
/// <param name="TrustDomain">Trust domain of the mesh.</param>
/// <param name="Chain">The certificate, then the intermediates, in PEM.</param>
/// <param name="Authorities">The CAs of the server's files, in PEM.</param>
/// <param name="VerifyServerHostname">The server's verify_server_hostname.</param>
/// <param name="Settings">auto_config: keys of the configuration as a JSON object. Secret.</param>
/// <param name="Token">auto_config: the agent token; empty while access control is off. Secret.</param>
public sealed record EnrollmentAnswer(string TrustDomain, string Chain = "", string Authorities = "", bool VerifyServerHostname = false, string Settings = "{}", string Token = "")
{
    /// <summary>Encodes the answer.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        writer.Text(TrustDomain);
        writer.Text(Chain);
        writer.Text(Authorities);
        writer.Bool(VerifyServerHostname);
        writer.Text(Settings);
        writer.Text(Token);
    });

    /// <summary>Reads an answer. Ignores fields that a later build appends.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static EnrollmentAnswer Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        return new EnrollmentAnswer(reader.Text(), reader.Text(), reader.Text(), reader.Bool(), reader.Text(), reader.Text());
    }
}
