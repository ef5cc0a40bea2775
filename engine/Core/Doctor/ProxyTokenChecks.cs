namespace Praetor.Core.Doctor;

/// <summary>Findings about the tokens of sidecars and gateways. Each kind of proxy gets a new token in another way.</summary>
internal static class ProxyTokenChecks
{
    private const string OrPolicy = "If the token has only lost a policy, give that back instead. Denies reach a refused proxy "
        + "only if the token of its agent may read intentions.";

    public static void Check(Symptom symptom, SeenAgent[] node, FindingList found)
    {
        void Refused(string proxy, string remedy) =>
            found.Add(true, Topics.Mesh, node, $"The token of {proxy} is refused: {symptom.Detail}.", $"{remedy} {OrPolicy}");

        switch (symptom.Kind)
        {
            case SymptomKind.RefusedAgentProxy:
                Refused("a proxy inside an agent", "Register the service again with a valid token, or put one into its file and reload.");
                break;
            case SymptomKind.RefusedProxyCommand:
                Refused("a `connect proxy`", "Start it again with a valid token.");
                break;
            case SymptomKind.RefusedPodProxy:
                Refused("a pod's sidecar", "It logs in again by itself, and its log says why that fails: mend the auth method or its "
                    + "binding rule.");
                break;
            case SymptomKind.RefusedEnvoy:
                Refused("an Envoy", "Start it again with a new bootstrap: `praetor connect envoy` with a valid token. If the token of its "
                    + "registration has ended too, first register the service again with a valid one.");
                break;
            case SymptomKind.EndingProxyToken:
                found.Warn(Topics.Mesh, node, $"The token of a proxy expires soon: {symptom.Detail}.",
                    "A proxy cannot replace its token. Give it one that lasts: register the service again with it, and start "
                    + "`connect proxy` or Envoy again with it. An Envoy needs a new bootstrap for that.");
                break;
        }
    }
}
