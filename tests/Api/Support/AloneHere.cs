namespace Praetor.Tests.Support;

/// <summary>Defines <see cref="Alone"/> again, because xunit ignores the definitions of other projects.</summary>
[CollectionDefinition(Alone.Name, DisableParallelization = true)]
public sealed class AloneHere;
