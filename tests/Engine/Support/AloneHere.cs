namespace Praetor.Tests.Support;

/// <summary>Defines the collection <see cref="Alone"/>. Each project has to, because xunit ignores the definitions of others.</summary>
[CollectionDefinition(Alone.Name, DisableParallelization = true)]
public sealed class AloneHere;
