using RaftLog.BugBank;

// No argument: lists the bugs that no longer match the product sources. `tests` and `chaos`: run each test or chaos
// suite named in the bank with its bug enabled. A folder: writes the sources with planted bugs there, and skips bugs
// that do not match so that the build can continue.
var root = AppContext.BaseDirectory;
while (!File.Exists(Path.Combine(root, "RaftLog.sln")))
    root = Path.GetDirectoryName(root)
        ?? throw new InvalidOperationException("No folder above this program holds RaftLog.sln.");
if (args is ["tests", .. var names])
    return new NamedTests(root).Run(names);
if (args is ["chaos", .. var bugs])
    return await new NamedSuites(root).RunAsync(bugs);
var planter = new Planter(root, ProductSources.Read(root), Bank.Bugs);
if (args is [var folder])
{
    // Use the compiler's warning format, so that MSBuild repeats the problems in its summary.
    foreach (var problem in planter.Problems)
        Console.WriteLine(problem.Replace("): ", "): warning BUGBANK: ", StringComparison.Ordinal));
    PlantedSources.Write(folder, planter);
    return 0;
}

foreach (var problem in planter.Problems)
    Console.WriteLine(problem);
Console.WriteLine($"{planter.Names.Count()} of {Bank.Bugs.Count} bugs can be planted");
return planter.Problems.Count == 0 ? 0 : 1;
