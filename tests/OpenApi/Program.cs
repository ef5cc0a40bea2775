using Generated;
using Microsoft.Kiota.Abstractions.Authentication;
using Microsoft.Kiota.Bundle;
using Praetor.Tests.OpenApi;

// Does ordinary tasks at the development agent whose URL is the argument, through a client that Kiota has generated.
using var adapter = new DefaultRequestAdapter(new AnonymousAuthenticationProvider()) { BaseUrl = args[0] };
var v1 = new ApiClient(adapter).V1;
Func<Task>[] tasks = [.. new CatalogTasks(v1).All, .. new KeyTasks(v1).All, .. new MeshTasks(v1).All];

int failed = 0;
foreach (Func<Task> task in tasks)
{
    try
    {
        await task();
    }
    catch (Exception failure)
    {
        failed++;
        Console.WriteLine($"{task.Method.Name} has failed: {failure}");
    }
}

Console.WriteLine($"the client in C# has done {tasks.Length - failed} of {tasks.Length} tasks");
return failed == 0 ? 0 : 1;
