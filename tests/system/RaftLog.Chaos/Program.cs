using RaftLog.Chaos.CommandLine;
using RaftLog.Chaos.Groups;
using RaftLog.Chaos.Queues;
using RaftLog.Chaos.Restarts;
using RaftLog.Chaos.Transactions;

// Suites start this executable again to run a client in a process that they can kill.
return args switch
{
    [ConfluentMemberHost.Mode, .. var rest] => ConfluentMemberHost.Run(rest),
    [ConfluentWorker.Mode, .. var rest] => ConfluentWorker.Run(rest),
    [QueueWorker.Mode, var servers, var queue] => await QueueWorker.RunAsync(servers, queue),
    [LibrdkafkaQueueWorker.Mode, var servers, var queue] => LibrdkafkaQueueWorker.Run(servers, queue),
    [LibrdkafkaStockClients.Mode, var servers, .. var names] => LibrdkafkaStockClients.Run(servers, names),
    _ => await ChaosCommand.RunAsync(args),
};
