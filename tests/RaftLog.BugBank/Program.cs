using RaftLog.BugBank;

// Without an argument: says which bugs no longer fit the product's sources. With `tests`: runs the tests that the bank
// names, each with its bug. With a folder: writes the sources with the bugs in them there, for the build; a bug that
// does not fit is left out, so that everything else can be built.
var root = AppContext.BaseDirectory;
while (!File.Exists(Path.Combine(root, "RaftLog.sln")))
    root = Path.GetDirectoryName(root)
        ?? throw new InvalidOperationException("No folder above this program holds RaftLog.sln.");
if (args is ["tests", .. var names])
    return new NamedTests(root).Run(names);
var planter = new Planter(root, ProductSources.Read(root), Bank.Bugs);
if (args is [var folder])
{
    // As warnings of the compiler look: the build repeats them at its end.
    foreach (var problem in planter.Problems)
        Console.WriteLine(problem.Replace("): ", "): warning BUGBANK: ", StringComparison.Ordinal));
    PlantedSources.Write(folder, planter);
    return 0;
}

foreach (var problem in planter.Problems)
    Console.WriteLine(problem);
Console.WriteLine($"{planter.Names.Count()} of {Bank.Bugs.Count} bugs can be planted");
return planter.Problems.Count == 0 ? 0 : 1;
