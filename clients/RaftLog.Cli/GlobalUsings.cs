global using System.CommandLine;
global using RaftLog.Admin.Text;
global using RaftLog.Client;
global using RaftLog.Primitives;
global using RaftLog.Protocol;
