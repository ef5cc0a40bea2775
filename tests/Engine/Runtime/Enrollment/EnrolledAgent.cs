using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Runtime.Enrollment;

namespace Praetor.Tests.Runtime.Enrollment;

/// <summary>An agent of the mesh <see cref="OwnMesh"/> whose certificate lasts three days.</summary>
internal sealed class EnrolledAgent(DateTimeOffset begin) : IEnrolledAgent
{
    public const string OwnMesh = "a.consul";

    /// <summary>The first answer of the servers; null if they refuse the token.</summary>
    public EnrollmentAnswer? Answer { get; set; } = new(OwnMesh);

    public int Members { get; set; } = 6;

    public List<EnrollmentTerms> Attempts { get; } = [];

    public int Enrollments { get; private set; }

    public AgentNames Names { get; } = new("dc1", "c", [], []);

    public AgentCertificate Certificate { get; } = ValidForDays(begin);

    public string TrustDomain { get; private set; } = OwnMesh;

    public string Token => "";

    public int CountMembers() => Members;

    public void Use(AgentCertificate certificate) => Assert.Fail("Nothing was signed.");

    public Task<bool> TryEnrollAsync(EnrollmentTerms terms, CancellationToken cancellation)
    {
        Attempts.Add(terms);
        if (Answer is null || !terms.Accepts(Answer))
            return Task.FromResult(false);
        TrustDomain = Answer.TrustDomain;
        Enrollments++;
        return Task.FromResult(true);
    }

    private static AgentCertificate ValidForDays(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=c", key, HashAlgorithmName.SHA256);
        using X509Certificate2 made = request.CreateSelfSigned(now, now.AddDays(3));
        return new(made.ExportCertificatePem(), key.ExportECPrivateKeyPem());
    }
}
