var builder = DistributedApplication.CreateBuilder(args);
var kafka = builder.AddRaftLog("kafka");
builder
    .AddDotnetProject("hello", "../hello/Hello.csproj")
    .WithArgs(kafka.Resource.ConnectionStringExpression)
    .WaitFor(kafka);
builder.Build().Run();
