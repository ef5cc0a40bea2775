namespace Praetor.Core.Doctor;

/// <summary>Findings about an agent whose host no longer has an address with which it has started.</summary>
internal static class AddressCheck
{
    private const string Remedy = "Give the host or container this address back, or restart the agent. If its configuration names the "
        + "address, correct that before the restart.";

    private const string Follows = "This may only follow from the lost address of another finding. Mend that first, and ask again.";

    /// <summary>Adds the findings. Call it last: an agent that is cut off takes others for down, and itself for slow.</summary>
    public static void Check(IEnumerable<Symptom> symptoms, FindingList found)
    {
        foreach (Symptom symptom in symptoms)
        {
            SeenAgent[] node = symptom.Node.Length > 0 ? [new(symptom.Node, "")] : [];
            string lost = $"The address with which this agent has started is no longer on any interface: {symptom.Detail}.";
            if (symptom.Kind == SymptomKind.LostWanAddress)
                found.Warn(Topics.Members, node, $"{lost} Other datacenters cannot reach it.", Remedy);
            if (symptom.Kind != SymptomKind.LostAddress)
                continue;
            found.ReplaceRemedies(IsOfReach, Follows);
            found.Add(true, Topics.Members, node, $"{lost} Other agents cannot reach it.", Remedy);
        }
    }

    /// <summary>Critical findings about members are of false servers, which a lost address does not explain.</summary>
    private static bool IsOfReach(Finding finding) =>
        finding.Topic is Topics.Quorum or Topics.Ports || (finding is { Topic: Topics.Members, IsCritical: false, Remedy: not Remedy });
}
