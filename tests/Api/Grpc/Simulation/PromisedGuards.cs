namespace Praetor.Tests.Grpc.Simulation;

/// <summary>What the guide promises to one stream while a required extension is broken. It asks the product nothing.</summary>
internal sealed class PromisedGuards
{
    /// <summary>The last settings whose own extension has worked.</summary>
    private MeshSettings? _working;

    /// <summary>The last settings of which a public listener could be made, perhaps with an earlier extension.</summary>
    private MeshSettings? _listening;

    /// <summary>Takes the next settings, and returns those by which calls must end.</summary>
    /// <param name="settings">As they are written.</param>
    /// <param name="mayClose">True if the public listener may as well refuse calls.</param>
    public MeshSettings InForce(MeshSettings settings, out bool mayClose)
    {
        mayClose = false;
        if (!settings.IsBroken)
            return _working = _listening = settings;
        if (_working is null || (_working.Script != settings.Script && !settings.HasIntentionsOf(_working)))
            return settings;
        MeshSettings earlier = settings with { Script = _working.Script };
        if (!earlier.IsBroken)
            return _listening = earlier;
        // The last listener stays. It gets no further chain, and no filter that other intentions need.
        mayClose = settings.IsRearranged != _listening!.IsRearranged || !(settings.HasIntentionsOf(_listening) || settings.HasPlainRules);
        return earlier with { HasSource = true, PlacesAuthorizer = false };
    }
}
